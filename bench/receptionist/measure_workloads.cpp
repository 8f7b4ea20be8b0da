// Turns the samples of the workloads (bench/workloads/README.md) into rows, and states their targets.
#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/measures.hpp"
#include "bench/receptionist/workload_samples.hpp"

namespace muster::bench {
namespace {

using workloads::workload;
using workloads::workload_id;

constexpr const char* workloads_measurement = "local-actors";
constexpr double two_threads_ratio_min = 0.9;
constexpr double peer_ratio_min = 1;
constexpr double plain_mean_min = 2;
constexpr double registered_mean_min = 1.5;
constexpr double shared_locks_per_message_max = 0.05;
constexpr double skynet_peak_mib_max = 20;

/// One ratio of throughputs for each workload and round. It summarises the workloads.
class workload_ratios {
 public:
  explicit workload_ratios(std::string subject) : subject_{std::move(subject)} {}

  void add(const workload& entry, const workload_series& own, const workload_series& baseline) {
    auto& added = entries_.emplace_back(entry_ratios{entry.name, {}});
    for (std::size_t round = 0; round < own.messages_per_second.size(); ++round) {
      added.by_round.push_back(own.messages_per_second[round] / baseline.messages_per_second.at(round));
    }
  }

  /// Adds a row for the geometric mean and a row for the worst workload, unless no workload was compared.
  void add_rows(std::vector<row>& rows, std::vector<target> mean_targets, std::vector<target> worst_targets) const {
    if (entries_.empty()) return;
    const auto worst = std::ranges::min(entries_, {}, [](const entry_ratios& each) { return median(each.by_round); });
    std::vector<double> means;
    for (std::size_t round = 0; round < worst.by_round.size(); ++round) {
      std::vector<double> ratios;
      ratios.reserve(entries_.size());
      for (const entry_ratios& each : entries_) ratios.push_back(each.by_round[round]);
      means.push_back(geometric_mean(ratios));
    }
    rows.push_back({.measurement = workloads_measurement,
                    .label = subject_ + ": geometric mean",
                    .unit = "times",
                    .muster = std::move(means),
                    .targets = std::move(mean_targets),
                    .remark = fmt::format("{} workloads", entries_.size())});
    rows.push_back({.measurement = workloads_measurement,
                    .label = subject_ + ": worst workload",
                    .unit = "times",
                    .muster = worst.by_round,
                    .targets = std::move(worst_targets),
                    .remark = std::string{worst.name}});
  }

 private:
  struct entry_ratios {
    std::string_view name;
    std::vector<double> by_round;
  };

  std::string subject_;
  std::vector<entry_ratios> entries_;
};

/// Returns the fastest peer that does the same work as Muster, or null if there is none.
const workload_series* better_peer(const receptionist_context& env, const workload& entry,
                                   const workload_samples& samples) {
  const workload_series* best = nullptr;
  for (std::size_t n = 0; n < samples.peers.size(); ++n) {
    if (entry.id == workload_id::bank && !env.libraries[n].has_asks) continue;
    const workload_series& peer = samples.peers[n];
    if (best == nullptr || median(peer.messages_per_second) > median(best->messages_per_second)) best = &peer;
  }
  return best;
}

row workload_row(const workload& entry, std::string_view label, std::string unit, std::vector<double> samples) {
  return {.measurement = workloads_measurement,
          .label = fmt::format("{}: {}", entry.name, label),
          .unit = std::move(unit),
          .muster = std::move(samples)};
}

void add_throughput_rows(std::vector<row>& rows, const workload& entry, const workload_samples& samples,
                         const workload_series* better) {
  const auto add = [&](std::string_view label, const workload_series& own, const workload_series& baseline,
                       std::string_view baseline_name) -> row& {
    row& line = rows.emplace_back(workload_row(entry, label, "messages/s", own.messages_per_second));
    line.constant = baseline.messages_per_second;
    line.remark = fmt::format("limit: {}", baseline_name);
    return line;
  };
  add("plain actors", samples.plain, samples.one_thread, "one thread").targets = {
      at_least(two_threads_ratio_min, times_constant)};
  for (const workload_series& peer : samples.peers) {
    row& line = add("plain actors", samples.plain, peer, peer.name);
    if (&peer == better) line.targets = {at_least(peer_ratio_min, times_constant)};
  }
  add("registered actors", samples.registered, samples.plain, "plain actors");
  for (const workload_series& peer : samples.peers) add("registered actors", samples.registered, peer, peer.name);
}

void add_lock_rows(std::vector<row>& rows, const workload& entry, const workload_samples& samples) {
  rows.push_back(workload_row(entry, "acquisitions of the hottest shared mutex", "per message",
                              samples.hottest_shared_locks_per_message));
  rows.back().targets = {at_most(shared_locks_per_message_max, absolute)};
  rows.push_back(workload_row(entry, "acquisitions of all mutexes", "per message", samples.locks_per_message));
  rows.push_back(workload_row(entry, "acquisitions that follow another thread's", "%", samples.moved_locks_percent));
}

void add_memory_rows(std::vector<row>& rows, const workload& entry, const workload_samples& samples) {
  row line = workload_row(entry, "peak memory", "MiB", samples.plain.peak_mib);
  rows.push_back(line);
  rows.back().targets = {at_most(skynet_peak_mib_max, absolute)};
  for (const workload_series& peer : samples.peers) {
    line.constant = peer.peak_mib;
    line.remark = "limit: " + peer.name;
    rows.push_back(line);
  }
}

}  // namespace

void measure_workloads(receptionist_context& env) {
  workload_ratios two_threads{"two threads against one"};
  workload_ratios plain{"plain actors against the better peer"};
  workload_ratios registered{"registered actors against the better peer"};
  for (const workload& entry : workloads::all_workloads()) {
    print_progress(fmt::format("  {}", entry.name));
    const workload_samples samples = sample_workload(env, entry);
    const workload_series* better = better_peer(env, entry, samples);
    add_throughput_rows(env.rows, entry, samples, better);
    add_lock_rows(env.rows, entry, samples);
    if (entry.id == workload_id::skynet) add_memory_rows(env.rows, entry, samples);
    env.rows.push_back(samples.cores.as_row(workloads_measurement, std::string{entry.name}, env.rounds));

    two_threads.add(entry, samples.plain, samples.one_thread);
    if (better == nullptr) continue;
    plain.add(entry, samples.plain, *better);
    registered.add(entry, samples.registered, *better);
  }
  two_threads.add_rows(env.rows, {}, {at_least(two_threads_ratio_min, absolute)});
  plain.add_rows(env.rows, {at_least(plain_mean_min, absolute)}, {at_least(peer_ratio_min, absolute)});
  registered.add_rows(env.rows, {at_least(registered_mean_min, absolute)}, {});
}

}  // namespace muster::bench
