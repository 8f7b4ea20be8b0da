// Measures the longest turn (one uninterrupted piece of an actor's work) while a node with many registrations joins or
// leaves. It calls `listing_table` and `gossip::replicator` directly, in the same way as their actors do.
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
#include "muster/gossip/replicator.hpp"
#include "muster/receptionist/listing_table.hpp"

namespace muster::bench {

namespace {

using muster::receptionist::directory_update;
using muster::receptionist::reachability;

/// Tracks the longest turn, in milliseconds.
class longest {
 public:
  template <typename Turn>
  auto time(Turn&& turn) {
    const struct stop_watch {
      ~stop_watch() {
        const std::chrono::duration<double, std::milli> took = std::chrono::steady_clock::now() - began;
        owner.most_ms_ = std::max(owner.most_ms_, took.count());
      }
      longest& owner;
      std::chrono::steady_clock::time_point began;
    } watch{*this, std::chrono::steady_clock::now()};
    return std::forward<Turn>(turn)();
  }
  [[nodiscard]] double ms() const noexcept { return most_ms_; }

 private:
  double most_ms_{0};
};

std::string key_of(std::size_t number) { return fmt::format("lost-{:011}", number); }

gossip::entry some_actor() { return {gossip::shared_text{"/user/a"}, 7, gossip::shared_text{"t"}}; }

double longest_turn_with(muster::receptionist::listing_table& table, directory_update news) {
  constexpr std::size_t turn_changes_max = 1024;  // the same as in receptionist_actor.cpp
  muster::receptionist::listing_table::pending_update work{std::move(news)};
  longest turns;
  for (bool is_done = false; !is_done || table.has_changes();) {
    turns.time([&] {
      is_done = is_done || table.handle_some(work, turn_changes_max);
      (void)table.poll_notices();
    });
  }
  return turns.ms();
}

std::vector<double> turns_of_a_receptionist(std::size_t count) {
  const auto lost = gossip::make_origin("n2", 1);
  muster::receptionist::listing_table table{
      {}, std::make_shared<muster::receptionist::snapshot_table>(), gossip::node_id{"n1"}, {}};
  for (std::size_t i = 0; i < 100; ++i) {
    (void)table.subscribe(any_key{key_of(i * count / 100)}, muster::receptionist::subscriber_id{1});
  }
  std::vector<gossip::change> all;
  for (std::size_t i = 0; i < count; ++i) all.push_back({gossip::shared_text{key_of(i)}, lost, some_actor(), false});
  std::vector<double> out{longest_turn_with(table, {.changes = all})};
  out.push_back(longest_turn_with(table, {.reachability_changes = {{lost, reachability::state::unreachable}}}));
  for (auto& subject : all) subject.vanished = true;
  out.push_back(longest_turn_with(
      table, {.changes = std::move(all), .reachability_changes = {{lost, reachability::state::gone}}}));
  return out;
}

std::vector<double> turns_of_gossip(std::size_t count) {
  prng random{1};
  const auto lost = gossip::make_origin("n2", 1);
  const auto left = *gossip::replicator::make({}, gossip::make_origin("n1", 1), random, instant{});
  const auto gone = *gossip::replicator::make({}, lost, random, instant{});
  for (std::size_t i = 0; i < count; ++i) (void)gone->add(key_of(i), some_actor());
  (void)gone->poll_ready();
  instant now{};
  left->handle_member_up(lost, now);
  gone->handle_member_up(left->self(), now);
  longest taking;
  const auto deliver = [&](gossip::replicator& from, gossip::replicator& to) {
    const auto effects = from.poll_ready();
    for (const auto& effect : effects.messages) {
      taking.time([&] { to.handle_message(from.self(), effect.message, now); });
    }
    return !effects.messages.empty();
  };
  while (left->registration_count() < count) {
    now += std::chrono::seconds{1};
    left->handle_tick(now);
    gone->handle_tick(now);
    for (bool has_traffic = true; has_traffic;) {
      const bool has_sent = deliver(*left, *gone);
      has_traffic = deliver(*gone, *left) || has_sent;
    }
  }
  longest forgetting;
  forgetting.time([&] {
    left->forget(lost, now);
    (void)left->poll_ready();
  });
  longest renaming;
  renaming.time([&] {
    (void)gone->reincarnate(gossip::incarnation{2});
    (void)gone->poll_ready();
  });
  return {taking.ms(), forgetting.ms(), renaming.ms()};
}

}  // namespace

void measure_turns(receptionist_context& env) {
  const auto count = env.scaled(200'000);
  std::vector<row> rows;
  for (const auto* label : {"receptionist: all arrive at once", "receptionist: their node becomes unreachable",
                            "receptionist: their node is removed", "gossip: all arrive at once",
                            "gossip: their node is removed", "gossip: their node takes a new incarnation"}) {
    rows.push_back({.measurement = "turns",
                    .label = fmt::format("longest turn with {} registrations of another node, {}", count, label),
                    .unit = "ms"});
  }
  for (int i = 0; i < env.pairs; ++i) {
    auto all = turns_of_a_receptionist(count);
    std::ranges::move(turns_of_gossip(count), std::back_inserter(all));
    for (std::size_t n = 0; n < rows.size(); ++n) rows[n].muster.push_back(all.at(n));
  }
  for (auto& line : rows) env.rows.push_back(std::move(line));
}

}  // namespace muster::bench
