#include "sim/replicas/scenario.hpp"

#include <array>

#include <fmt/format.h>

namespace muster::sim::replicas {

namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// Returns a random weight from 1 to 4 in `nonzero_percent` percent of the calls, and 0 in the others.
std::uint32_t draw_weight(prng& random, std::uint64_t nonzero_percent) {
  return random.chance(nonzero_percent, 100) ? 1 + static_cast<std::uint32_t>(random.below(4)) : 0;
}

template <typename T, std::size_t N>
T one_of(prng& random, const std::array<T, N>& values) {
  return values[random.below(N)];
}

fault_weights draw_faults(prng& random) {
  fault_weights out;
  out.kill = draw_weight(random, 60);
  out.kill_all = draw_weight(random, 20);
  out.stop = draw_weight(random, 25);
  out.pause = draw_weight(random, 40);
  out.partition = draw_weight(random, 45);
  out.reset_connection = draw_weight(random, 30);
  out.promote = draw_weight(random, 55);
  out.disk_full = draw_weight(random, 25);
  out.disk_broken = draw_weight(random, 20);
  out.disk_slow = draw_weight(random, 20);
  out.stage_fails = draw_weight(random, 20);
  out.copy_database = draw_weight(random, 15);
  out.new_endpoints = draw_weight(random, 15);
  out.restore_backup = draw_weight(random, 10);
  return out;
}

link_quality draw_quality(prng& random) {
  link_quality out;
  out.delay_min = microseconds{50 + static_cast<std::int64_t>(random.below(400))};
  out.delay_max = out.delay_min + one_of(random, std::array<duration, 4>{microseconds{100}, milliseconds{2},
                                                                         milliseconds{20}, milliseconds{150}});
  if (random.chance(1, 2)) out.lost_per_thousand = one_of(random, std::array<std::uint32_t, 4>{1, 10, 50, 150});
  if (random.chance(1, 3)) out.duplicated_per_thousand = one_of(random, std::array<std::uint32_t, 3>{5, 50, 200});
  return out;
}

grid::replication::options draw_options(prng& random) {
  grid::replication::options out;
  // The choices include very small limits, so that even a run with a few hundred changes hits them.
  out.batch_changes_max = one_of(random, std::array<std::size_t, 4>{1, 3, 16, 1024});
  out.message_bytes_max = one_of(random, std::array<std::size_t, 4>{64, 300, 2'000, 262'144});
  out.snapshot_window_chunks = 1 + random.below(4);
  out.proposals_max = one_of(random, std::array<std::size_t, 3>{8, 64, 8192});
  out.log_entries_max = one_of(random, std::array<std::size_t, 4>{1, 10, 60, 10'000});
  out.log_bytes_max = one_of(random, std::array<std::size_t, 3>{500, 8'000, 4'194'304});
  out.log_bytes_hard_max = out.log_bytes_max * one_of(random, std::array<std::size_t, 3>{1, 3, 16});
  return out;
}

}  // namespace

std::string_view to_string(sabotage defect) noexcept {
  switch (defect) {
    case sabotage::none: return "none";
    case sabotage::answers_before_durable: return "answers_before_durable";
    case sabotage::acknowledges_unread: return "acknowledges_unread";
    case sabotage::forgets_erasures: return "forgets_erasures";
    case sabotage::slave_skips_changes: return "slave_skips_changes";
    case sabotage::tears_commits: return "tears_commits";
    case sabotage::tail_is_not_written: return "tail_is_not_written";
    case sabotage::clones_a_master: return "clones_a_master";
    case sabotage::swallows_heartbeats: return "swallows_heartbeats";
    case sabotage::loses_completions: return "loses_completions";
    case sabotage::stops_waiting_early: return "stops_waiting_early";
    case sabotage::lists_early: return "lists_early";
    case sabotage::takes_over_unlisted: return "takes_over_unlisted";
    case sabotage::candidate_acknowledges: return "candidate_acknowledges";
    case sabotage::restore_keeps_disk_id: return "restore_keeps_disk_id";
    case sabotage::answers_from_own_copy: return "answers_from_own_copy";
    case sabotage::record_lacks_serial: return "record_lacks_serial";
  }
  return "?";
}

scenario scenario::from_seed(prng& random, bool is_long) {
  scenario out;
  out.nodes = 2 + random.below(4);
  out.policy = random.chance(3, 5) ? operator_policy::careful : operator_policy::reckless;
  out.faults = draw_faults(random);
  out.fault_interval = one_of(random, std::array<duration, 4>{milliseconds{700}, seconds{2}, seconds{4}, seconds{8}});
  out.fault_length_max = one_of(random, std::array<duration, 3>{seconds{1}, seconds{5}, seconds{12}});

  out.transport = random.chance(3, 5) ? network::style::datagrams : network::style::streams;
  out.quality = draw_quality(random);
  out.disconnects_reported_percent = one_of(random, std::array<std::uint32_t, 4>{100, 100, 50, 0});
  out.frame_bytes_max = one_of(random, std::array<std::size_t, 3>{150, 262'144, 262'144});
  out.reports_discovery_complete = random.chance(1, 2);
  out.masters_know_locator = random.chance(2, 3);

  out.commit_time_max =
      one_of(random, std::array<duration, 4>{microseconds{50}, milliseconds{2}, milliseconds{20}, milliseconds{200}});
  out.commit_blocks = random.chance(2, 3);
  out.clock_drift_ppm_max = random.chance(1, 3) ? 50'000 : 0;

  out.change_interval = one_of(
      random, std::array<duration, 4>{milliseconds{15}, milliseconds{60}, milliseconds{250}, milliseconds{1000}});
  out.burst_max = one_of(random, std::array<std::size_t, 4>{1, 3, 12, 40});
  out.names = one_of(random, std::array<std::size_t, 4>{3, 12, 40, 150});
  out.invalid_percent = one_of(random, std::array<std::uint32_t, 3>{0, 5, 30});
  out.misdirected_percent = one_of(random, std::array<std::uint32_t, 3>{0, 3, 20});
  out.barrier_percent = one_of(random, std::array<std::uint32_t, 3>{0, 5, 25});

  out.safety_duration = seconds{15 + static_cast<std::int64_t>(random.below(30))} * (is_long ? 6 : 1);
  out.options = draw_options(random);
  if (random.chance(1, 5)) out.options.active_slaves_min = 1 + random.below(out.nodes - 1);
  return out;
}

void scenario::add_arbiter(prng& random) {
  options.has_arbiter = true;
  options.retry_delay_max = seconds{1};
  options.failover_timeout = one_of(random, std::array<duration, 3>{seconds{1}, seconds{2}, seconds{5}});
  has_hasty_processes = random.chance(1, 3);
  masters_know_locator = true;
  policy = operator_policy::reckless;
  faults.arbiter = 2 * draw_weight(random, 75);
  faults.empty_disk = draw_weight(random, 15);
  faults.restore_backup = draw_weight(random, 25);
  faults.disk_snapshot = 2 * draw_weight(random, 30);
  faults.lose_record = draw_weight(random, 25);
  if (faults.lose_record != 0) faults.promote = 0;  // without the record, a promotion is the operator's word
  repeated_percent = one_of(random, std::array<std::uint32_t, 3>{0, 20, 80});
  options.full_disk_handover_interval = seconds{5};
  for (std::size_t index = 0; index < nodes; ++index) options.locators.push_back(fmt::format("r{}", index));
}

void scenario::add_commands(prng& random) {
  if (policy == operator_policy::careful || random.chance(1, 3)) return;
  command_interval = one_of(random, std::array<duration, 3>{milliseconds{700}, seconds{2}, seconds{6}});
  forces_commands = random.chance(1, 4);
  options.can_bootstrap = !options.has_arbiter && random.chance(1, 2);
  if (!options.can_bootstrap) return;
  masters_know_locator = true;
  for (std::size_t index = 0; index < nodes; ++index) options.locators.push_back(fmt::format("r{}", index));
}

std::string scenario::describe() const {
  const auto ms = [](duration value) { return std::chrono::duration_cast<milliseconds>(value).count(); };
  const auto& weights = faults;
  return fmt::format(
      "{} replicas, a {} operator, {} with delays up to {} ms, lost {}/1000, duplicated {}/1000, disconnects reported "
      "{}%, "
      "frames of {} B; faults about every {} ms up to {} ms long: kill {} kill_all {} stop {} pause {} partition {} "
      "reset {} promote {} disk_full {} disk_broken {} disk_slow {} stage_fails {} copy {} endpoints {} restore {}; "
      "commits up to {} us, {}; drift {} ppm; changes about every {} ms in bursts up to {}, {} names, {}% invalid; "
      "core: batch {} message {} B window {} proposals {} log {} entries {} B hard {} B, active_slaves_min {}; faults "
      "for {} ms",
      nodes, policy == operator_policy::careful ? "careful" : "reckless",
      transport == network::style::datagrams ? "datagrams" : "streams", ms(quality.delay_max),
      quality.lost_per_thousand, quality.duplicated_per_thousand, disconnects_reported_percent, frame_bytes_max,
      ms(fault_interval), ms(fault_length_max), weights.kill, weights.kill_all, weights.stop, weights.pause,
      weights.partition, weights.reset_connection, weights.promote, weights.disk_full, weights.disk_broken,
      weights.disk_slow, weights.stage_fails, weights.copy_database, weights.new_endpoints, weights.restore_backup,
      std::chrono::duration_cast<microseconds>(commit_time_max).count(), commit_blocks ? "blocking" : "not blocking",
      clock_drift_ppm_max, ms(change_interval), burst_max, names, invalid_percent, options.batch_changes_max,
      options.message_bytes_max, options.snapshot_window_chunks, options.proposals_max, options.log_entries_max,
      options.log_bytes_max, options.log_bytes_hard_max, options.active_slaves_min, ms(safety_duration));
}

}  // namespace muster::sim::replicas
