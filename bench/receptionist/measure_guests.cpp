#include <deque>
#include <thread>

#include <sys/resource.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "bench/receptionist/measures.hpp"
#include "bench/receptionist/remote_messages.hpp"
#include "muster/os/actor_pool.hpp"
#include "muster/runtime/join.hpp"

namespace muster::bench {
namespace {

muster_node_options guest_of(const peer_group& nodes) {
  return {.name = "guest", .listen = {}, .seeds = {nodes.first_address()}, .is_guest = true};
}

/// The echo actor is not on the gateway, so each message takes two hops.
void measure_guest_life(receptionist_context& env, peer_group& nodes) {
  nodes[nodes.size() - 1].ask("echo");
  row line{.measurement = "guests",
           .label = fmt::format("{} nodes: a guest starts, asks and ends", nodes.size()),
           .unit = "ms",
           .targets = {at_most(20, absolute)}};
  for (int i = 0; i < 10 * env.rounds; ++i) {
    const auto start_ns = now_ns();
    {
      muster_node guest{guest_of(nodes)};
      (void)time_remote_asks(guest, 1);
    }
    line.muster.push_back(static_cast<double>(now_ns() - start_ns) / 1e6);
  }
  env.rows.push_back(std::move(line));
}

void measure_guest_asks(receptionist_context& env, const peer_group& nodes) {
  muster_node guest{guest_of(nodes)};
  muster_node member{{.name = "caller", .listen = "127.0.0.1:0", .seeds = {nodes.first_address()}}};
  row line{.measurement = "guests",
           .label = "an ask of a guest; the limit is that of a member",
           .unit = "us",
           .targets = {at_most(2.2, times_constant)}};
  const std::size_t count = env.scaled(10'000);
  interleaved(env.rounds, 2, [&](std::size_t candidate) {
    const auto elapsed_ns = time_remote_asks(candidate == 0 ? guest : member, count).elapsed_ns;
    (candidate == 0 ? line.muster : line.constant)
        .push_back(static_cast<double>(elapsed_ns) / 1e3 / static_cast<double>(count));
  });
  env.rows.push_back(std::move(line));
}

void measure_idle_guests(receptionist_context& env, peer_group& nodes) {
  const std::size_t count = env.scaled(1000);
  const auto pool = os::actor_pool::make({}).value();
  std::deque<actor_system> guests;
  for (std::size_t i = 0; i < count; ++i) {
    actor_system& system = guests.emplace_back("bench", actor_system_options{.runs_on = pool});
    const auto guest = cluster::join(system, {.seeds = {nodes.first_address()}, .guest = true});
    const auto found = receptionist::start(system, guest).find_complete(any_key{"echo"}).get();
    if (!found) throw refused{found.error()};
  }
  const std::chrono::duration<double> window{env.quick ? 2 : 12};
  const auto before = nodes[0].child().processor_time();
  std::this_thread::sleep_for(window);  // tidy: allow, because idleness is what is measured
  env.rows.push_back({.measurement = "guests",
                      .label = fmt::format("{} idle guests: their member's share of a processor", count),
                      .unit = "%",
                      .muster = {100 * ((nodes[0].child().processor_time() - before) / window)},
                      .targets = {at_most(5, absolute)}});
}

}  // namespace

void measure_guests(receptionist_context& env) {
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    (void)::setrlimit(RLIMIT_NOFILE, &files);
  }
  {
    peer_group few{env, side::muster};
    measure_guest_life(env, few);
    measure_guest_asks(env, few);
    measure_idle_guests(env, few);
  }
  peer_group many{env, side::muster, env.scaled(100), peer_group::all_at_once{}};
  measure_guest_life(env, many);
}

}  // namespace muster::bench
