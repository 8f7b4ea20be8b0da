// Measures the longest turn (one uninterrupted piece of an actor's work) while a node with many registrations joins or
// leaves. It calls `listing_table` and `gossip::replicator` directly, as the receptionist and the cluster node do.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bench/receptionist/measures.hpp"
#include "muster/base/prng.hpp"
#include "muster/cluster/identity.hpp"
#include "muster/gossip/replicator.hpp"
#include "muster/receptionist/listing_table.hpp"

namespace muster::bench {

namespace {

using muster::cluster::registration_update;

/// Tracks the longest turn, in milliseconds.
class turn_timer {
 public:
  template <typename Turn>
  auto time(Turn&& turn) {
    const struct stop_watch {
      ~stop_watch() {
        const std::chrono::duration<double, std::milli> elapsed = std::chrono::steady_clock::now() - start_time;
        owner.longest_ms_ = std::max(owner.longest_ms_, elapsed.count());
      }
      turn_timer& owner;
      std::chrono::steady_clock::time_point start_time;
    } watch{*this, std::chrono::steady_clock::now()};
    return std::forward<Turn>(turn)();
  }
  [[nodiscard]] double longest_ms() const noexcept { return longest_ms_; }

 private:
  double longest_ms_{0};
};

/// The key of a registration of the node that leaves.
std::string key_of(std::size_t number) { return fmt::format("lost-{:011}", number); }

gossip::entry actor_entry() { return {gossip::shared_text{"/user/a"}, /*incarnation=*/7, gossip::shared_text{"t"}}; }

double longest_turn_ms(muster::receptionist::listing_table& table, registration_update update) {
  constexpr std::size_t turn_changes_max = 1024;  // the same as in receptionist_actor.cpp
  muster::receptionist::listing_table::pending_update pending{{.registrations = std::move(update)}};
  turn_timer timer;
  for (bool is_done = false; !is_done || table.has_changes();) {
    timer.time([&] {
      is_done = is_done || table.handle_some(pending, turn_changes_max);
      (void)table.poll_notices();
    });
  }
  return timer.longest_ms();
}

std::vector<double> time_receptionist_turns(std::size_t count) {
  const auto leaver_origin = gossip::make_origin("n2", /*incarnation_number=*/1);
  const actor_node leaver = muster::cluster::to_node(leaver_origin);
  muster::receptionist::listing_table table{
      {}, std::make_shared<muster::receptionist::snapshot_table>(), gossip::node_id{"n1"}, {}};
  for (std::size_t i = 0; i < 100; ++i) {
    (void)table.subscribe(any_key{key_of(i * count / 100)}, muster::receptionist::subscriber_id{1});
  }
  std::vector<gossip::change> changes;
  changes.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    changes.push_back({gossip::shared_text{key_of(i)}, leaver_origin, actor_entry(), /*vanished=*/false});
  }
  std::vector<double> times_ms{longest_turn_ms(table, {.changes = changes})};
  times_ms.push_back(longest_turn_ms(table, {.nodes = {{leaver, registration_update::reach::unreachable}}}));
  for (auto& change : changes) change.vanished = true;
  times_ms.push_back(
      longest_turn_ms(table, {.changes = std::move(changes), .nodes = {{leaver, registration_update::reach::gone}}}));
  return times_ms;
}

/// Times `input` and each slice that follows from it. Returns the messages to send.
template <typename Input>
std::vector<gossip::message> time_gossip(turn_timer& timer, gossip::replicator& node, instant now, const Input& input) {
  std::vector<gossip::message> messages;
  const auto turn = [&](const auto& work) {
    timer.time([&] {
      work();
      for (auto& effect : node.poll_ready().messages) messages.push_back(std::move(effect.message));
    });
  };
  turn(input);
  while (node.has_slices()) turn([&] { node.do_slice(now); });
  return messages;
}

std::vector<double> time_gossip_turns(std::size_t count) {
  prng random{1};
  gossip::options options;
  options.slice_registrations_max = 1024;  // as in a cluster node
  const auto leaver_origin = gossip::make_origin("n2", /*incarnation_number=*/1);
  const auto survivor =
      *gossip::replicator::make(options, gossip::make_origin("n1", /*incarnation_number=*/1), random, instant{});
  const auto leaver = *gossip::replicator::make(options, leaver_origin, random, instant{});
  for (std::size_t i = 0; i < count; ++i) (void)leaver->add(key_of(i), actor_entry());
  (void)leaver->poll_ready();
  instant now{};
  survivor->handle_member_up(leaver_origin, now);
  leaver->handle_member_up(survivor->self(), now);
  turn_timer send_timer;
  turn_timer receive_timer;
  const auto deliver = [&](turn_timer& timer, gossip::replicator& to, const gossip::origin_id& from,
                           const std::vector<gossip::message>& messages) {
    auto answers = time_gossip(timer, to, now, [&] { to.handle_tick(now); });
    for (const auto& message : messages) {
      std::ranges::move(time_gossip(timer, to, now, [&] { to.handle_message(from, message, now); }),
                        std::back_inserter(answers));
    }
    return answers;
  };
  for (std::vector<gossip::message> sent; survivor->registration_count() < count;) {
    if (sent.empty()) now += std::chrono::seconds{1};
    sent = deliver(send_timer, *leaver, survivor->self(), deliver(receive_timer, *survivor, leaver_origin, sent));
  }
  turn_timer forget_timer;
  time_gossip(forget_timer, *survivor, now, [&] { survivor->forget(leaver_origin, now); });
  turn_timer reincarnate_timer;
  time_gossip(reincarnate_timer, *leaver, now, [&] { (void)leaver->reincarnate(gossip::incarnation{2}); });
  return {send_timer.longest_ms(), receive_timer.longest_ms(), forget_timer.longest_ms(),
          reincarnate_timer.longest_ms()};
}

}  // namespace

void measure_turns(receptionist_context& env) {
  const auto count = env.scaled(1'000'000);
  std::vector<row> rows;
  for (const auto* label :
       {"receptionist: all arrive at once", "receptionist: their node becomes unreachable",
        "receptionist: their node is removed", "gossip: all are sent at once", "gossip: all arrive at once",
        "gossip: their node is removed", "gossip: their node takes a new incarnation"}) {
    rows.push_back({.measurement = "turns",
                    .label = fmt::format("longest turn with {} registrations of another node, {}", count, label),
                    .unit = "ms"});
  }
  for (int i = 0; i < env.rounds; ++i) {
    auto times_ms = time_receptionist_turns(count);
    std::ranges::move(time_gossip_turns(count), std::back_inserter(times_ms));
    for (std::size_t n = 0; n < rows.size(); ++n) rows[n].muster.push_back(times_ms.at(n));
  }
  for (auto& line : rows) env.rows.push_back(std::move(line));
}

}  // namespace muster::bench
