#include "sim/replicas/arbiter.hpp"

#include <chrono>
#include <utility>
#include "sim/faults.hpp"

namespace muster::sim::replicas {

void simulated_arbiter::call(const caller& from, arbiter::request request, const arbiter::port::answer& done) {
  constexpr duration timeout = std::chrono::seconds{1};
  disks_[from.listing.name] = from.listing.disk;
  const fault way = faults_[from.index];
  const auto delay = [&]() -> duration {
    if (way != fault::slow) return std::chrono::microseconds{100 + random_.below(5000)};
    return fault_length(random_, random_.chance(1, 5) ? 8 * timeout : timeout / 2);
  };
  const duration there = delay();
  const duration back = delay();
  const bool is_answered =
      way != fault::unreachable && there + back < timeout && (way != fault::loses_answers || random_.chance(1, 2));
  if (defect_ == sabotage::stops_waiting_early && way != fault::none && from.is_master) {
    if (const auto next = replacement_in(request); next && next->slaves.size() < record()->slaves.size()) {
      return clock_.after(back, [done, unwritten = *request.replacement] { done(unwritten); });
    }
  }
  if (!is_answered) {
    const result<arbiter::record> outcome = fail(errc::outcome_unknown, "the arbiter does not answer");
    clock_.after(random_.chance(1, 2) ? timeout : timeout / 1000, [done, outcome] { done(outcome); });
  }
  if (way == fault::unreachable) return;
  clock_.after(there, [=, this, request = std::move(request)] {
    const bool is_refused = way == fault::refuses_writes && request.replacement;
    const auto outcome = is_refused ? fail(errc::unavailable, "the arbiter is full") : apply(from, request);
    if (is_answered) clock_.after(back, [done, outcome] { done(outcome); });
  });
}

result<arbiter::record> simulated_arbiter::apply(const caller& from, const arbiter::request& request) {
  if (!request.replacement) {
    if (stored_.version.empty()) return stored_;
    if (defect_ == sabotage::record_lacks_serial || defect_ == sabotage::restore_keeps_disk_id) {
      auto content = *record();
      content.acknowledged = {};
      return arbiter::record{stored_.version, to_text(content)};
    }
    if (defect_ != sabotage::takes_over_unlisted) return stored_;
    return arbiter::record{stored_.version, with_slaves(stored_.value, {from.listing.name})};
  }
  if (request.replacement->version != stored_.version) return fail(errc::conflict, "the record has changed");
  if (*request.replacement == stored_) return stored_;  // as in etcd, the version stays
  arbiter::record written{std::to_string(++writes_), request.replacement->value};
  stored_ = written;
  if (defect_ == sabotage::lists_early) stored_.value = with_slaves(stored_.value, from.connected_slaves);
  const auto content = record();
  log_.line(clock_.now(), "arbiter", "has term {} and lists {}", content->term,
            fmt::format("{}", fmt::join(content->names(), " ")));
  return written;
}

std::string simulated_arbiter::with_slaves(const std::string& value, const std::vector<std::string>& names) const {
  auto content = grid::replication::parse_grid_record(value).value();
  for (const auto& [name, disk] : disks_) {
    if (std::ranges::count(names, name) != 0 && !disk.is_none() && !content.lists({name, disk})) {
      content.slaves.push_back({name, disk});
    }
  }
  return to_text(content);
}

std::optional<grid::replication::grid_record> simulated_arbiter::replacement_in(const arbiter::request& request) const {
  if (!request.replacement || request.replacement->version != stored_.version || stored_.version.empty()) return {};
  return grid::replication::parse_grid_record(request.replacement->value).value();
}

bool simulated_arbiter::would_end_pause(const arbiter::request& request) const {
  const auto next = replacement_in(request);
  return next && record()->is_paused && !next->is_paused;
}

std::optional<grid::replication::grid_record> simulated_arbiter::record() const {
  if (stored_.version.empty()) return std::nullopt;
  return grid::replication::parse_grid_record(stored_.value).value();
}

}  // namespace muster::sim::replicas
