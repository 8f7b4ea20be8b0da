// A stop while work is open that may never end.

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/actor/test_system.hpp"

namespace muster::long_poll_tests {
namespace {

using namespace std::chrono_literals;

struct next_job {
  actor_ref<int> reply_to{};
};

/// Each line takes 30 ms.
struct writer : actor_of<int> {
  explicit writer(int* count) : written{count} {}
  awaitable<void> receive(context& self, int /*line*/) const {
    auto write = self.sleep(30ms);
    co_await write;
    ++*written;
  }
  int* written;
};

/// What the ledger waits for when it gets a message.
enum class wait : std::uint8_t { poll, short_polls, endless_sleep, long_job };

/// Hands a hundred lines to the writer when it stops.
struct ledger : actor_of<wait> {
  ledger(actor_ref<int> to, actor_ref<next_job> polled, bool loops_at_start)
      : output{std::move(to)}, queue{std::move(polled)}, loops{loops_at_start} {}
  void on_start(context& self) override {
    while (loops) {
      auto pause = self.sleep(100ms);
      co_await pause;
    }
  }
  awaitable<void> receive(context& self, wait what) const {
    if (what == wait::endless_sleep || what == wait::long_job) {
      auto pause = self.sleep(what == wait::long_job ? duration{7s} : duration{1h});
      co_await pause;
      queue.tell({});
      co_return;
    }
    do {
      auto job = self.ask(queue, next_job{}, what == wait::poll ? 60s : 2s);
      co_await job;
    } while (what == wait::short_polls);
  }
  void on_stop(context&) override {
    for (int line = 0; line < 100; ++line) output.tell(line);
  }
  actor_ref<int> output;
  actor_ref<next_job> queue;
  bool loops;
};

class a_stop : public ::testing::Test {
 protected:
  actor_ref<wait> spawn_ledger(const actor_ref<next_job>& polled, bool loops_at_start = false) {
    return env_.system.spawn<ledger>("", writer_, polled, loops_at_start);
  }
  int written_at_stop() {
    env_.advance(300ms);
    EXPECT_TRUE(env_.system.shutdown(10s));
    return written_;
  }

  int written_{0};
  std::vector<next_job> parked_;
  testing::test_system env_;
  /// Like a service of another node, it outlives the users' actors.
  const actor_ref<next_job> far_queue_{
      env_.system.spawn_system<next_job>("queue", [this](next_job poll) { parked_.push_back(std::move(poll)); })};
  const actor_ref<int> writer_{env_.system.spawn_system<writer>("writer", &written_)};
};

TEST_F(a_stop, loses_no_final_write_to_the_long_poll_of_a_thread) {
  spawn_ledger(far_queue_);
  (void)env_.system.ask(far_queue_, next_job{}, 60s);
  EXPECT_EQ(written_at_stop(), 100);
}

TEST_F(a_stop, loses_no_final_write_to_the_long_poll_of_a_coroutine) {
  spawn_ledger(far_queue_).tell(wait::poll);
  EXPECT_EQ(written_at_stop(), 100);
  EXPECT_EQ(env_.log.values("coroutines_destroyed", "count"), std::vector<std::string>{"1"});
}

TEST_F(a_stop, loses_no_final_write_to_a_sleep_that_cannot_end) {
  spawn_ledger(far_queue_).tell(wait::endless_sleep);
  EXPECT_EQ(written_at_stop(), 100);
}

TEST_F(a_stop, does_not_let_a_loop_of_short_polls_or_in_on_start_delay_other_actors) {
  spawn_ledger(far_queue_);
  env_.system.spawn<ledger>("", actor_ref<int>{}, far_queue_, false).tell(wait::short_polls);
  env_.system.spawn<ledger>("", actor_ref<int>{}, far_queue_, /*loops_at_start=*/true);
  EXPECT_EQ(written_at_stop(), 100);
}

TEST_F(a_stop, lets_a_poll_fail_by_itself_if_its_target_stops_too) {
  spawn_ledger(env_.system.spawn<next_job>("", [kept = std::vector<next_job>{}](next_job poll) mutable {
    kept.push_back(std::move(poll));
  })).tell(wait::poll);
  EXPECT_EQ(written_at_stop(), 100);
  EXPECT_TRUE(env_.log.values("coroutines_destroyed", "count").empty());
}

TEST_F(a_stop, still_waits_for_a_long_job_that_can_end_and_for_the_actors_behind_it) {
  const testing::probe<next_job> helper{env_.system};
  spawn_ledger(helper.ref()).tell(wait::long_job);
  (void)env_.system.ask(far_queue_, next_job{}, 60s);
  EXPECT_GT(written_at_stop(), 0);
  EXPECT_EQ(helper.messages().size(), 1U);
}

}  // namespace
}  // namespace muster::long_poll_tests
