#include <csignal>

#include <gtest/gtest.h>
#include <sys/mman.h>

#include "muster/os/actor_pool.test.hpp"

namespace muster::os::thread_start_tests {
namespace {

struct poke {
  using reply = bool;
};

class an_actor_on : public ::testing::TestWithParam<actor_threads> {
 protected:
  /// Runs `work` in a turn.
  static bool run(bool (*work)(poke)) {
    actor_system system{"test", {.runs_on = pool_of({.threads = 1})}};
    const auto worker = system.spawn<poke>({.threads = GetParam()}, [work](poke request) { return work(request); });
    return system.ask(worker, poke{}, test_timeout).get().value();
  }
};
INSTANTIATE_TEST_SUITE_P(each_kind_of_thread, an_actor_on,
                         ::testing::Values(actor_threads::shared, actor_threads::blocking, actor_threads::own));

TEST_P(an_actor_on, does_not_crash_past_the_programs_handler) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  const auto crash = [] {
    (void)std::signal(SIGSEGV, [](int) { std::_Exit(42); });
    run([](poke) -> bool {
      return *static_cast<volatile bool*>(::mmap(nullptr, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
    });
  };
  EXPECT_EXIT(crash(), ::testing::ExitedWithCode(42), "");
}

TEST_P(an_actor_on, gets_its_own_signals_but_not_those_for_the_program) {
  EXPECT_TRUE(run([](poke) {
    sigset_t blocked;
    pthread_sigmask(SIG_BLOCK, nullptr, &blocked);
    return sigismember(&blocked, SIGPROF) == 0 && sigismember(&blocked, SIGABRT) == 0 &&
           sigismember(&blocked, SIGTERM) == 1;
  }));
}

TEST_P(an_actor_on, has_a_stack_for_the_handler_of_a_stack_overflow) {
  EXPECT_TRUE(run([](poke) {
    stack_t present{};
    return ::sigaltstack(nullptr, &present) == 0 && present.ss_flags == 0;
  }));
}

TEST(a_trace_scope, that_ends_on_another_thread_leaves_no_trace_on_either) {
  const trace_context context{.trace_id = {0, 1}, .span_id = 1};
  std::optional<trace_scope> outer{context};
  std::optional<trace_scope> inner{context};
  std::thread{[&] {
    outer.reset();
    inner.reset();
    EXPECT_FALSE(current_trace());
  }}.join();
  EXPECT_FALSE(current_trace());
}

}  // namespace
}  // namespace muster::os::thread_start_tests
