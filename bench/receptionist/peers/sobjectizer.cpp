// bin/bench-sobjectizer eager|lazy: the side of SObjectizer (5.8) in ./dev bench receptionist. It accepts the commands
// of commands.hpp. Like Muster, it has a pool with one thread for each processor, a queue for each agent, and batches
// of 64. A lazy pool wakes no further thread for a single waiting agent.
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include <so_5/all.hpp>
#include <so_5/version.hpp>

#include "bench/receptionist/peers/commands.hpp"

namespace muster::bench {
namespace {

struct request {
  std::uint64_t number{0};
  so_5::mbox_t reply_to{};
};
struct timed_out final : so_5::signal_t {};

/// Calls `handler(self, message)`. A vector is the cheapest storage for a single subscription.
template <typename Message, typename Handler>
class function_agent : public so_5::agent_t {
 public:
  function_agent(context_t context, Handler handler)
      : agent_t{std::move(context) + so_5::vector_based_subscription_storage_factory(1)},
        handler_{std::move(handler)} {}
  void so_define_agent() override {
    so_subscribe_self().event([this](const Message& message) { handler_(*this, message); });
  }

 private:
  Handler handler_;
};

class idle_agent final : public function_agent<std::uint64_t, void (*)(so_5::agent_t&, std::uint64_t)> {
 public:
  idle_agent(context_t context, countdown started)
      : function_agent{std::move(context), [](so_5::agent_t&, std::uint64_t) {}}, started_{std::move(started)} {}
  void so_evt_start() override { started_.count(); }

 private:
  countdown started_;
};

class sobjectizer_library {
 public:
  using ref = so_5::mbox_t;

  explicit sobjectizer_library(bool is_lazy) {
    namespace pool = so_5::disp::thread_pool;
    pool::disp_params_t settings;
    settings.thread_count(std::thread::hardware_concurrency());
    settings.tune_queue_params([is_lazy](auto& queue) { queue.next_thread_wakeup_threshold(is_lazy ? 1 : 0); });
    binder_ = pool::make_dispatcher(system_.environment(), "pool", settings)
                  .binder(pool::bind_params_t{}.fifo(pool::fifo_t::individual).max_demands_at_once(64));
  }

  static void tell(const ref& to, std::uint64_t number) { so_5::send<std::uint64_t>(to, number); }
  ref spawn(auto handler) {
    return start_function<std::uint64_t>(
        [call = std::move(handler)](so_5::agent_t&, std::uint64_t number) mutable { call(number); });
  }
  ref spawn_service(const auto& handler) { return spawn(handler); }

  std::int64_t time_actor_starts(std::uint64_t count) {
    const countdown started{count};
    return time_until(started, [&] {
      for (std::uint64_t i = 0; i < count; ++i) start<idle_agent>(started);
    });
  }
  /// SObjectizer has no ask. Its stand-in is a message and a timer, which matches no answer to its request.
  std::int64_t time_asks(std::uint64_t count) {
    using namespace std::chrono_literals;
    const countdown done;
    const ref answerer =
        start_function<request>([](so_5::agent_t&, const request& asked) { tell(asked.reply_to, asked.number); });
    const ref player = start_function<std::uint64_t>(
        [=, timer = so_5::timer_id_t{}](so_5::agent_t& self, std::uint64_t remaining) mutable {
          if (remaining == 0) return done.count();
          timer = so_5::send_periodic<timed_out>(self, 30s, 0s);  // cancels the previous one
          so_5::send<request>(answerer, remaining - 1, self.so_direct_mbox());
        });
    return time_until(done, [&] { tell(player, count); });
  }

 private:
  /// Each agent has its own cooperation, so that it can stop alone, as in the other libraries.
  template <typename Agent>
  ref start(const auto& argument) {
    return system_.environment().introduce_coop(
        binder_, [&](so_5::coop_t& cooperation) { return cooperation.make_agent<Agent>(argument)->so_direct_mbox(); });
  }
  template <typename Message, typename Handler>
  ref start_function(const Handler& handler) {
    return start<function_agent<Message, Handler>>(handler);
  }

  so_5::wrapped_env_t system_{
      [](so_5::environment_t&) {},
      [](so_5::environment_params_t& settings) { settings.timer_thread(so_5::timer_wheel_factory()); }};
  so_5::disp_binder_shptr_t binder_;
};

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  muster::bench::sobjectizer_library library{/*is_lazy=*/std::string_view{argv[1]} == "lazy"};
  muster::bench::serve_commands(
      "SObjectizer 5." + std::to_string(SO_5_VERSION_MAJOR) + '.' + std::to_string(SO_5_VERSION_MINOR),
      muster::bench::with_local_cases(library));
}
