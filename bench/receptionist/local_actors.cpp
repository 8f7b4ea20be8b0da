#include "bench/receptionist/local_actors.hpp"

#include <utility>
#include <vector>

#include "bench/receptionist/countdown.hpp"
#include "bench/receptionist/repeated_asks.hpp"

namespace muster::bench {
namespace {

class idle_actor final : public actor<work> {
 public:
  explicit idle_actor(countdown started) : started_{std::move(started)} {}
  void on_start(context&) override { started_.count(); }
  void receive(context&, work) override {}

 private:
  countdown started_;
};

struct rally {
  std::uint64_t remaining{0};
  actor_ref<rally> reply_to{};
};

struct local_request {
  std::uint64_t number{0};
  actor_ref<work> reply_to{};
};

}  // namespace

std::int64_t time_actor_starts(actor_system& system, std::size_t count) {
  const countdown started{count};
  std::vector<actor_ref<work>> actors;
  actors.reserve(count);
  const auto start_ns = now_ns();
  for (std::size_t i = 0; i < count; ++i) actors.push_back(system.spawn<idle_actor>("", started));
  started.wait();
  return now_ns() - start_ns;
}

std::int64_t time_ping_pong(actor_system& system, std::size_t count) {
  const countdown done;
  const auto player = [done](actor_context<rally>& self, const rally& message) {
    if (message.remaining == 0) return done.count();
    message.reply_to.tell(rally{message.remaining - 1, self.self()});
  };
  const auto start_ns = now_ns();
  system.spawn<rally>("", player).tell(rally{2 * count, system.spawn<rally>("", player)});
  done.wait();
  return now_ns() - start_ns;
}

std::int64_t time_local_asks(actor_system& system, std::size_t count) {
  const auto answerer = system.spawn<local_request>(
      "", [](const local_request& request) { request.reply_to.tell(work{request.number}); });
  return time_asks(system, answerer, count);
}

}  // namespace muster::bench
