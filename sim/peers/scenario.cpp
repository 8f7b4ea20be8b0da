#include "sim/peers/scenario.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include <fmt/format.h>

namespace muster::sim::peers {

namespace {

using std::chrono::duration_cast;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr std::string_view address_prefix = "tcp -h h";

/// A weight from 1 to 4 with the given probability, otherwise 0.
std::uint32_t draw_weight(prng& random, std::uint64_t chosen_percent) {
  return random.chance(chosen_percent, 100) ? 1 + static_cast<std::uint32_t>(random.below(4)) : 0;
}

template <typename T, std::size_t N>
T one_of(prng& random, const std::array<T, N>& values) {
  return values[random.below(N)];
}

/// Usually a few nodes, but sometimes enough to exercise the parts of gossip that only large clusters use.
std::size_t draw_nodes(prng& random) {
  const auto percentile = random.below(100);
  if (percentile < 80) return 3 + random.below(5);
  if (percentile < 97) return 8 + random.below(13);
  return 21 + random.below(80);
}

fault_weights draw_faults(prng& random) {
  fault_weights out;
  out.kill = draw_weight(random, 60);
  out.lose_host = draw_weight(random, 25);
  out.kill_many = draw_weight(random, 15);
  out.leave = draw_weight(random, 30);
  out.pause = draw_weight(random, 40);
  out.suspend = draw_weight(random, 15);
  out.partition = draw_weight(random, 50);
  out.cut_link = draw_weight(random, 30);
  out.reset = draw_weight(random, 25);
  out.degrade = draw_weight(random, 40);
  out.clock_jump = draw_weight(random, 20);
  out.move = draw_weight(random, 20);
  out.swap = draw_weight(random, 15);
  return out;
}

void draw_node_options(prng& random, std::size_t nodes, cluster::options& out) {
  auto& membership = out.membership;
  membership.removal_timeout =
      one_of(random, std::array<duration, 4>{seconds{2}, seconds{5}, seconds{15}, seconds{60}});
  membership.keep_majority = random.chance(1, 6);
  membership.majority_delay = std::min<duration>(membership.removal_timeout / 2, seconds{8});
  membership.message_bytes_max = one_of(random, std::array<std::size_t, 3>{1024, 1400, 16'384});
  membership.chunk_bytes_max = one_of(random, std::array<std::size_t, 2>{2048, 16'384});
  membership.suspicion_confirmations = random.below(4);

  // Many of these limits are low, so that a short run with a few hundred changes reaches them.
  auto& gossip = out.gossip;
  gossip.message_bytes_max = one_of(random, std::array<std::size_t, 2>{8192, 65'536});
  gossip.reply_bytes_max = gossip.message_bytes_max * one_of(random, std::array<std::size_t, 3>{1, 2, 64});
  gossip.log_operations_max = one_of(random, std::array<std::size_t, 4>{0, 5, 100, 16'384});
  gossip.log_bytes_max = one_of(random, std::array<std::size_t, 2>{1'000, 4'194'304});
  gossip.push_peers_max = one_of(random, std::array<std::size_t, 3>{1, 4, 64});
  gossip.push_fan_out = one_of(random, std::array<std::size_t, 3>{1, 3, 8});
  gossip.relay_fan_out = one_of(random, std::array<std::size_t, 2>{2, 4});
  gossip.transfer_window_chunks = 1 + random.below(4);
  gossip.transfers_max = one_of(random, std::array<std::size_t, 3>{1, 2, 8});
  if (random.chance(1, 6)) gossip.registrations_per_origin_max = 1 + random.below(30);
  if (random.chance(1, 12)) gossip.registrations_max = nodes * (1 + random.below(10));
  if (random.chance(1, 12)) gossip.keys_max = 2 + random.below(4);

  out.frame_bytes_max = one_of(random, std::array<std::size_t, 2>{4096, 1'048'576});
  out.reunion_timeout = one_of(random, std::array<duration, 2>{seconds{1}, seconds{3}});
  if (random.chance(1, 10)) out.watches_per_node_max = 1 + random.below(3);
}

/// Turns `out` into a run with long partitions and `keep_majority`, in which the machines may share an address.
void draw_sides(prng& random, scenario& out) {
  out.checks_sides = true;
  out.sharing.leads_to = one_of(random, std::array{shared_endpoint::none, shared_endpoint::own_process,
                                                   shared_endpoint::closed_port, shared_endpoint::neighbour});
  out.sharing.is_recognized = random.chance(2, 3);
  if (out.sharing.leads_to != shared_endpoint::none && random.chance(1, 2)) {
    out.misrouted_percent = 20;
    // The message checker does not know which links are misrouted.
    out.calls.tell = 0;
    out.greets_newcomers = false;
  }
  auto& membership = out.node_options.membership;
  membership.keep_majority = true;
  membership.removal_timeout = one_of(random, std::array<duration, 2>{seconds{15}, seconds{60}});
  membership.majority_delay = seconds{6};
  out.faults.partition += 4;
  out.fault_interval = std::max<duration>(out.fault_interval, seconds{4});
  out.fault_length_max = seconds{25};
  out.safety_duration *= 2;
  // The guarantee assumes that clocks keep running at nearly the same speed, and that a machine refuses connections
  // only while no process listens.
  out.faults.suspend = 0;
  out.faults.reset = 0;
  out.clock_drift_ppm_max = std::min(out.clock_drift_ppm_max, 20'000);
}

}  // namespace

std::string_view to_string(sabotage defect) noexcept {
  switch (defect) {
    case sabotage::none: return "none";
    case sabotage::loses_changes: return "loses_changes";
    case sabotage::raises_the_dead: return "raises_the_dead";
    case sabotage::invents_registrations: return "invents_registrations";
    case sabotage::forgets_withdrawals: return "forgets_withdrawals";
    case sabotage::skips_versions: return "skips_versions";
    case sabotage::repeats_listings: return "repeats_listings";
    case sabotage::withholds_listings: return "withholds_listings";
    case sabotage::reverses_news: return "reverses_news";
    case sabotage::swallows_gossip: return "swallows_gossip";
    case sabotage::stays_cut: return "stays_cut";
    case sabotage::reuses_incarnations: return "reuses_incarnations";
    case sabotage::repeats_messages: return "repeats_messages";
    case sabotage::loses_ends: return "loses_ends";
    case sabotage::repeats_ends: return "repeats_ends";
    case sabotage::ends_the_unreachable: return "ends_the_unreachable";
    case sabotage::forgets_unwatches: return "forgets_unwatches";
    case sabotage::swallows_confirmations: return "swallows_confirmations";
    case sabotage::confuses_addresses: return "confuses_addresses";
    case sabotage::ignores_newcomers: return "ignores_newcomers";
    case sabotage::leaves_at_once: return "leaves_at_once";
    case sabotage::trusts_shared_address: return "trusts_shared_address";
  }
  return "?";
}

scenario scenario::from_seed(prng& random, bool is_long) {
  scenario out;
  out.nodes = draw_nodes(random);
  const bool is_big = out.nodes > 20;
  out.seeds = 1 + random.below(3);
  out.faults = draw_faults(random);
  if (out.faults.move != 0) out.spare_addresses = 1 + random.below(2);
  out.fault_interval = one_of(random, std::array<duration, 4>{milliseconds{500}, seconds{2}, seconds{4}, seconds{8}});
  out.fault_length_max = one_of(random, std::array<duration, 3>{seconds{1}, seconds{6}, seconds{25}});
  out.restart_after_max = one_of(random, std::array<duration, 3>{milliseconds{300}, seconds{4}, seconds{20}});

  out.quality.delay_min = microseconds{50 + static_cast<std::int64_t>(random.below(400))};
  out.quality.delay_max =
      out.quality.delay_min +
      one_of(random, std::array<duration, 4>{microseconds{100}, milliseconds{2}, milliseconds{20}, milliseconds{150}});
  if (random.chance(1, 2)) out.quality.lost_per_thousand = one_of(random, std::array<std::uint32_t, 4>{1, 10, 50, 200});
  if (random.chance(1, 3)) {
    out.quality.duplicated_per_thousand = one_of(random, std::array<std::uint32_t, 3>{5, 50, 200});
  }
  out.keeps_order = random.chance(2, 5);
  out.disconnects_reported_percent = one_of(random, std::array<std::uint32_t, 4>{100, 100, 50, 0});

  out.turn_time_max = one_of(random, std::array<duration, 3>{duration{}, microseconds{100}, milliseconds{20}});
  out.hop_time_max = one_of(random, std::array<duration, 3>{microseconds{1}, microseconds{100}, milliseconds{20}});
  out.clock_drift_ppm_max = random.chance(1, 3) ? 50'000 : 0;

  out.call_interval = one_of(random, std::array<duration, 3>{milliseconds{60}, milliseconds{250}, milliseconds{1000}});
  if (is_big) out.call_interval = milliseconds{250};
  out.burst_max = one_of(random, std::array<std::size_t, 4>{1, 3, 12, 40});
  out.keys = one_of(random, std::array<std::size_t, 3>{2, 6, 30});
  out.actors = one_of(random, std::array<std::size_t, 3>{3, 10, 60});
  out.path_bytes = one_of(random, std::array<std::size_t, 3>{10, 10, 600});
  out.calls.tell = random.chance(1, 2) ? 2 : 0;
  out.calls.watch = random.chance(2, 3) ? 1 + static_cast<std::uint32_t>(random.below(3)) : 0;
  out.calls.unwatch = out.calls.watch == 0 ? 0 : static_cast<std::uint32_t>(random.below(3));
  out.calls.stop_watched = out.calls.watch == 0 ? 0 : static_cast<std::uint32_t>(random.below(3));
  out.calls.remove = 1 + static_cast<std::uint32_t>(random.below(5));

  out.safety_duration = seconds{10 + static_cast<std::int64_t>(random.below(is_big ? 10 : 40))} * (is_long ? 6 : 1);
  draw_node_options(random, out.nodes, out.node_options);
  if (random.chance(1, 4)) {
    out.subscriber_bounds = {.subscribers_per_key_max = 1 + random.below(3),
                             .subscribers_total_max = 1 + random.below(12)};
  }
  // In some runs, a node accepts registrations only from the node that made them.
  if (random.chance(1, 3)) out.node_options.gossip.taken_from = gossip::update_source::origin_only;
  // A greeting tells the receiver that the sender exists, which could hide a defect of the membership protocol. So some
  // runs send no greetings.
  out.greets_newcomers = random.chance(2, 3);
  if (!is_big && random.chance(1, 5)) draw_sides(random, out);
  return out;
}

std::string scenario::describe() const {
  const auto ms = [](duration value) { return duration_cast<milliseconds>(value).count(); };
  const auto us = [](duration value) { return duration_cast<microseconds>(value).count(); };
  const auto& weights = faults;
  const auto& membership = node_options.membership;
  const auto& gossip_options = node_options.gossip;
  return fmt::format(
      "{} nodes, {} of them seeds, frames {} with delays up to {} us, lost {}/1000, duplicated {}/1000, disconnects "
      "reported "
      "{}%; faults about every {} ms up to {} ms long: kill {} lose_host {} kill_many {} leave {} pause {} suspend {} "
      "partition {} cut_link {} reset {} degrade {} clock_jump {} move {} swap {}; restarts within {} ms; turns of {} "
      "us, hops of {} us, drift {} ppm; calls about every {} ms in bursts up to {}, {} keys, {} actors with paths of "
      "{} B{}; watch {} unwatch {} stop_watched {}, up to {} watches per node; membership: removal {} ms{}, messages "
      "{} B, "
      "chunks {} B; gossip: messages {} B, replies {} B, log {} / {} B, relay above {} peers, push fan-out {}, relay "
      "fan-out {}, window {}, transfers {}, "
      "registrations {} per origin, {} in all, keys {}{}; subscribers {} per key, {} in all; faults for {} ms{}",
      nodes, seeds, keeps_order ? "in order" : "out of order", us(quality.delay_max), quality.lost_per_thousand,
      quality.duplicated_per_thousand, disconnects_reported_percent, ms(fault_interval), ms(fault_length_max),
      weights.kill, weights.lose_host, weights.kill_many, weights.leave, weights.pause, weights.suspend,
      weights.partition, weights.cut_link, weights.reset, weights.degrade, weights.clock_jump, weights.move,
      weights.swap, ms(restart_after_max), us(turn_time_max), us(hop_time_max), clock_drift_ppm_max, ms(call_interval),
      burst_max, keys, actors, path_bytes, greets_newcomers ? ", newcomers are greeted" : "", calls.watch,
      calls.unwatch, calls.stop_watched, node_options.watches_per_node_max, ms(membership.removal_timeout),
      membership.keep_majority ? " keep_majority" : "", membership.message_bytes_max, membership.chunk_bytes_max,
      gossip_options.message_bytes_max, gossip_options.reply_bytes_max, gossip_options.log_operations_max,
      gossip_options.log_bytes_max, gossip_options.push_peers_max, gossip_options.push_fan_out,
      gossip_options.relay_fan_out, gossip_options.transfer_window_chunks, gossip_options.transfers_max,
      gossip_options.registrations_per_origin_max, gossip_options.registrations_max, gossip_options.keys_max,
      gossip_options.taken_from == gossip::update_source::origin_only ? ", origin_only" : "",
      subscriber_bounds.subscribers_per_key_max, subscriber_bounds.subscribers_total_max, ms(safety_duration),
      checks_sides
          ? fmt::format("; sides are checked, shared endpoint {}{}, misrouted {}%", to_string(sharing.leads_to),
                        sharing.is_recognized ? "" : " (not recognized)", misrouted_percent)
          : "");
}

std::string key_of(std::size_t number) { return fmt::format("key-{}", number); }

std::string name_of(node_index index) { return fmt::format("n{}", index); }

std::optional<node_index> index_of_name(std::string_view name) {
  node_index out = 0;
  if (name.empty() || name.front() != 'n') return std::nullopt;
  const auto [end, parse_error] = std::from_chars(name.data() + 1, name.data() + name.size(), out);
  return parse_error == std::errc{} && end == name.data() + name.size() ? std::optional{out} : std::nullopt;
}

std::string address_of(node_index host) { return fmt::format("{}{}", address_prefix, host); }

std::string host_name_of(node_index host) { return fmt::format("h{}", host); }

node_index index_of_address(std::string_view address) {
  node_index out = 0;
  address.remove_prefix(address_prefix.size());
  const auto [end, parse_error] = std::from_chars(address.data(), address.data() + address.size(), out);
  MUSTER_INVARIANT(parse_error == std::errc{}, "every address in the simulation comes from address_of");
  return out;
}

}  // namespace muster::sim::peers
