#include "muster/grid/replication/failover/in_sync_set.hpp"

#include <algorithm>

namespace muster::replication {

in_sync_set::in_sync_set(shared_state& shared, const log_shipper& shipper, const grid_record& claimed,
                         const listed_replica& former_holder, instant claimed_at)
    : shared_{shared},
      shipper_{shipper},
      inherited_{shared.history().last},
      expected_{claimed.slaves},
      arrival_deadline_{claimed_at + shared.options.join_timeout} {
  shared_.renewed_at = claimed_at;
  std::erase(expected_, former_holder);
  shared_.awaited_slaves = claimed.slaves;
  // Any replica may still take over from a founder. No session matches this entry, so the first write must remove it.
  if (claimed.is_founding) shared_.awaited_slaves.emplace_back();
}

in_sync_set::~in_sync_set() {
  shared_.awaited_slaves.clear();
  shared_.doubt.clear();
}

std::vector<listed_replica> in_sync_set::wanted(instant now) const {
  auto out = shipper_.listable_slaves(inherited_);
  // With too few slaves nothing is acknowledged, so those that are gone stay in sync.
  const bool keeps_all = shipper_.active_count() < shared_.options.active_slaves_min;
  for (const auto& slave : shared_.awaited_slaves) {
    if (slave.name.empty() || std::ranges::count(out, slave.name, &listed_replica::name) != 0) continue;
    const bool is_expected = now < arrival_deadline_ && std::ranges::count(expected_, slave) != 0;
    if (keeps_all || is_expected || shipper_.is_active(slave)) out.push_back(slave);
  }
  std::ranges::sort(out, {}, &listed_replica::name);
  return out;
}

void in_sync_set::handle_writing(const std::vector<listed_replica>& slaves) {
  for (const auto& slave : slaves) {
    if (std::ranges::count(shared_.awaited_slaves, slave) == 0) shared_.awaited_slaves.push_back(slave);
  }
}

void in_sync_set::handle_written(const std::vector<listed_replica>& slaves, instant called_at) {
  shared_.awaited_slaves = slaves;
  shared_.renewed_at = called_at;
}

void in_sync_set::update_doubt(instant now) {
  if (now < doubt_due() || !shipper_.lacks_awaited_slave()) return shared_.doubt.clear();
  const auto text = fmt::format(
      "'{}' has lost a slave and cannot renew the arbiter's record, so another replica may have taken over; {}",
      shared_.options.name, shared_.arbiter_trouble.empty() ? "the arbiter has not answered" : shared_.arbiter_trouble);
  if (std::exchange(shared_.doubt, text).empty()) {
    shared_.report(event_kind::takeover_trouble, shared_.options.name, text);
  }
}

// Well before a slave finds the record expired, so that allocations have ended here by then.
instant in_sync_set::doubt_due() const noexcept {
  return shared_.renewed_at + shared_.options.takeover_timeout * 4 / 5;
}

instant in_sync_set::next_deadline(instant now) const noexcept {
  const auto if_ahead = [now](instant time) { return time > now ? time : instant_never; };
  return std::min(if_ahead(arrival_deadline_), if_ahead(doubt_due()));
}

}  // namespace muster::replication
