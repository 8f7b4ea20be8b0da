// bin/bench-caf stealing|sharing: the side of CAF, the C++ Actor Framework (1.x), in ./dev bench receptionist. The
// argument is the scheduler's policy. Besides the commands of commands.hpp, it accepts `bursts` of muster_peer.hpp and:
//
//     publish        publishes an actor for `bursts`; returns its port
//     connect PORT   connects to that actor of another process
//
// CAF has one thread for each processor, as Muster does, and decodes on its network thread. Its default of at least
// four would make its polling threads compete on a small machine.
#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <caf/all.hpp>
#include <caf/io/middleman.hpp>
#include <caf/version.hpp>

#include "bench/receptionist/peers/commands.hpp"

namespace muster::bench {
namespace {

// --- between processes ---

/// Counts numbers. The last number of a burst comes with an atom, and is answered with the count.
caf::behavior echo() {
  const auto count = std::make_shared<std::uint64_t>(0);
  return {[count](std::uint64_t) { ++*count; },
          [count](caf::get_atom, std::uint64_t) { return std::exchange(*count, 0) + 1; }};
}

struct burst_plan {
  std::uint64_t bursts{0};
  std::uint64_t messages_per_burst{0};
  std::uint64_t unanswered_max{0};
};

caf::behavior burst_sender(caf::event_based_actor* self, const caf::actor& receiver, burst_plan plan,
                           const countdown& done) {
  const auto send_burst = [=] {
    for (std::uint64_t number = 1; number < plan.messages_per_burst; ++number) caf::anon_mail(number).send(receiver);
    self->mail(caf::get_atom_v, plan.messages_per_burst).send(receiver);
  };
  for (std::uint64_t sent = 0; sent < plan.bursts && sent < plan.unanswered_max; ++sent) send_burst();
  const auto answered = std::make_shared<std::uint64_t>(0);
  return {[=](std::uint64_t count) {
    if (count != plan.messages_per_burst) return self->quit();
    if (*answered + plan.unanswered_max < plan.bursts) send_burst();
    if (++*answered < plan.bursts) return;
    done.count();
    self->quit();
  }};
}

// --- within a process ---

caf::behavior idle_actor(const countdown& started) {
  started.count();
  return {[](std::uint64_t) {}};
}

caf::behavior answerer() {
  return {[](std::uint64_t number) { return number; }};
}

/// The references must outlive the asks.
void ask_repeatedly(caf::event_based_actor* self, const caf::actor& target, std::uint64_t remaining,
                    const countdown& done) {
  if (remaining == 0) return countdown{done}.count();
  self->mail(remaining).request(target, std::chrono::seconds{30}).then([self, &target, &done](std::uint64_t number) {
    ask_repeatedly(self, target, number - 1, done);
  });
}

template <typename T>
T value_of(caf::expected<T> outcome) {
  if (!outcome) throw std::runtime_error{to_string(outcome.error())};
  return std::move(*outcome);
}

class caf_library {
 public:
  using ref = caf::actor;

  explicit caf_library(caf::actor_system_config& config) : system_{config} {}

  static void tell(const ref& to, std::uint64_t number) { caf::anon_mail(number).send(to); }
  ref spawn(const auto& handler) {
    return keep(system_.spawn([handler] { return caf::behavior{handler}; }));
  }
  ref spawn_service(const auto& handler) { return spawn(handler); }

  std::int64_t time_actor_starts(std::uint64_t count) {
    const countdown started{count};
    actors_.reserve(actors_.size() + count);
    return time_until(started, [&] {
      for (std::uint64_t i = 0; i < count; ++i) actors_.push_back(system_.spawn(idle_actor, started));
    });
  }
  std::int64_t time_asks(std::uint64_t count) {
    const countdown done;
    const ref target = system_.spawn(answerer);
    const auto asker = [&](caf::event_based_actor* self) { ask_repeatedly(self, target, count, done); };
    return time_until(done, [&] { keep(system_.spawn(asker)); });
  }

  [[nodiscard]] peer_commands remote_commands() {
    peer_commands commands;
    commands["publish"] = [this](const peer_arguments&) {
      return value_of(system_.middleman().publish(keep(system_.spawn(echo)), 0, "127.0.0.1"));
    };
    commands["connect"] = [this](const peer_arguments& args) {
      remote_echo_ = value_of(system_.middleman().remote_actor("127.0.0.1", static_cast<std::uint16_t>(args.at(0))));
      return 0;
    };
    commands["bursts"] = [this](const peer_arguments& args) {
      const countdown done;
      const burst_plan plan{args.at(0), args.at(1), args.at(2)};
      return time_until(done, [&] { keep(system_.spawn(burst_sender, remote_echo_, plan, done)); });
    };
    return commands;
  }

 private:
  /// CAF ends an actor when its last handle is gone.
  ref keep(ref handle) { return actors_.emplace_back(std::move(handle)); }

  caf::actor_system system_;
  std::vector<ref> actors_;
  ref remote_echo_;
};

}  // namespace
}  // namespace muster::bench

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  caf::core::init_global_meta_objects();
  caf::io::middleman::init_global_meta_objects();
  caf::actor_system_config config;
  config.load<caf::io::middleman>();
  caf::put(config.content, "caf.scheduler.max-threads", std::thread::hardware_concurrency());
  caf::put(config.content, "caf.scheduler.policy", std::string{argv[1]});
  caf::put(config.content, "caf.middleman.workers", 0);
  muster::bench::caf_library library{config};
  muster::bench::serve_commands("CAF " + std::string{caf::version::str()},
                                muster::bench::with_local_cases(library, library.remote_commands()));
}
