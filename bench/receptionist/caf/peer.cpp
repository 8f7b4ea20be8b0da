// bin/bench-caf-peer: the side of CAF, the C++ Actor Framework (0.17), in ./dev bench receptionist. It accepts the
// commands `bursts`, `start-actors`, `ping-pong` and `local-asks` of muster_peer.hpp, and these two:
//
//     publish        publishes an actor for `bursts`; returns its port
//     connect PORT   connects to that actor of another process
//
// CAF runs with its defaults, but with one thread for each processor, as Muster does. Its default of at least four
// would make its polling threads compete on a small machine.
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <iostream>
#include <memory>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>

namespace muster::bench {
namespace {

using completion = std::shared_ptr<std::promise<void>>;

constexpr std::chrono::seconds ask_timeout{30};

/// Returns the nanoseconds from the call of `begin` until its argument is fulfilled.
template <typename Begin>
std::int64_t time_until_done(const Begin& begin) {
  const auto done = std::make_shared<std::promise<void>>();
  const auto future = done->get_future();
  const auto start_time = std::chrono::steady_clock::now();
  begin(done);
  future.wait();
  return std::chrono::nanoseconds{std::chrono::steady_clock::now() - start_time}.count();
}

// --- between processes ---

/// Counts numbers. The last number of a burst comes with an atom, and is answered with the count.
caf::behavior echo(caf::stateful_actor<std::uint64_t>* self) {
  self->state = 0;
  return {[self](std::uint64_t) { ++self->state; },
          [self](caf::get_atom, std::uint64_t) { return std::exchange(self->state, 0) + 1; }};
}

struct burst_plan {
  std::uint64_t bursts{0};
  std::uint64_t messages_per_burst{0};
  std::uint64_t unanswered_max{0};
};

caf::behavior burst_sender(caf::event_based_actor* self, const caf::actor& receiver, burst_plan plan,
                           const completion& done) {
  const auto send_burst = [=] {
    for (std::uint64_t number = 1; number < plan.messages_per_burst; ++number) self->send(receiver, number);
    self->send(receiver, caf::get_atom::value, plan.messages_per_burst);
  };
  for (std::uint64_t sent = 0; sent < plan.bursts && sent < plan.unanswered_max; ++sent) send_burst();
  const auto answered = std::make_shared<std::uint64_t>(0);
  return {[=](std::uint64_t count) {
    if (count != plan.messages_per_burst) return self->quit();
    if (*answered + plan.unanswered_max < plan.bursts) send_burst();
    if (++*answered < plan.bursts) return;
    done->set_value();
    self->quit();
  }};
}

// --- within a process ---

caf::behavior idle_actor(caf::event_based_actor*, std::atomic<std::uint64_t>* remaining, std::promise<void>* done) {
  if (--*remaining == 0) done->set_value();
  return {[](std::uint64_t) {}};
}

caf::behavior player(caf::event_based_actor* self, const completion& done) {
  return {[self, done](std::uint64_t remaining) {
    if (remaining == 0) return done->set_value();
    self->send(caf::actor_cast<caf::actor>(self->current_sender()), remaining - 1);
  }};
}

caf::behavior answerer() {
  return {[](std::uint64_t number) { return number; }};
}

void ask_repeatedly(caf::event_based_actor* self, const caf::actor& target, std::uint64_t remaining,
                    std::promise<void>* done) {
  if (remaining == 0) return done->set_value();
  self->request(target, ask_timeout, remaining).then([=](std::uint64_t number) {
    ask_repeatedly(self, target, number - 1, done);
  });
}

class caf_peer {
 public:
  explicit caf_peer(caf::actor_system_config& config) : system_{config} {}

  [[nodiscard]] std::int64_t run(const std::string& line) {
    std::istringstream words{line};
    std::string command;
    std::uint64_t number = 0;
    burst_plan plan;
    words >> command >> number >> plan.messages_per_burst >> plan.unanswered_max;
    plan.bursts = number;
    if (command == "publish") return value_of(system_.middleman().publish(keep(system_.spawn(echo)), 0, "127.0.0.1"));
    if (command == "connect") return connect(static_cast<std::uint16_t>(number));
    if (command == "bursts") return bursts(plan);
    if (command == "start-actors") return start_actors(number);
    if (command == "ping-pong") return ping_pong(number);
    if (command == "local-asks") return local_asks(number);
    throw std::runtime_error{"there is no command " + command};
  }

 private:
  template <typename T>
  T value_of(caf::expected<T> outcome) const {
    if (!outcome) throw std::runtime_error{system_.render(outcome.error())};
    return std::move(*outcome);
  }
  /// CAF ends an actor when its last handle is gone.
  caf::actor keep(caf::actor handle) { return actors_.emplace_back(std::move(handle)); }

  std::int64_t connect(std::uint16_t port) {
    remote_echo_ = value_of(system_.middleman().remote_actor("127.0.0.1", port));
    return 0;
  }
  std::int64_t bursts(const burst_plan& plan) {
    return time_until_done(
        [&](const completion& done) { keep(system_.spawn(burst_sender, remote_echo_, plan, done)); });
  }
  std::int64_t start_actors(std::uint64_t count) {
    std::atomic<std::uint64_t> remaining{count};
    actors_.reserve(actors_.size() + count);
    return time_until_done([&](const completion& done) {
      completions_.push_back(done);
      for (std::uint64_t i = 0; i < count; ++i) actors_.push_back(system_.spawn(idle_actor, &remaining, done.get()));
    });
  }
  std::int64_t ping_pong(std::uint64_t round_trips) {
    return time_until_done([&](const completion& done) {
      caf::send_as(keep(system_.spawn(player, done)), keep(system_.spawn(player, done)), 2 * round_trips);
    });
  }
  std::int64_t local_asks(std::uint64_t count) {
    return time_until_done([&](const completion& done) {
      completions_.push_back(done);
      keep(system_.spawn(ask_repeatedly, keep(system_.spawn(answerer)), count, done.get()));
    });
  }

  caf::actor_system system_;
  std::vector<caf::actor> actors_;
  std::vector<completion> completions_;  // keeps alive those to which actors have plain pointers
  caf::actor remote_echo_;
};

}  // namespace
}  // namespace muster::bench

int main() {
  caf::actor_system_config config;
  config.set("scheduler.max-threads", std::thread::hardware_concurrency());
  config.load<caf::io::middleman>();
  muster::bench::caf_peer peer{config};
  for (std::string line; std::getline(std::cin, line);) {
    try {
      const auto answer = peer.run(line);
      std::cout << "ok " << answer << std::endl;
    } catch (const std::exception& error) {
      std::cout << "error " << error.what() << std::endl;
    }
  }
}
