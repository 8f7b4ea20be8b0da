#include "muster/grid/replication/master/in_sync_set.hpp"

#include <algorithm>

namespace muster::grid::replication {

in_sync_set::in_sync_set(shared_state& shared, const log_shipper& shipper, const claim& won, instant claimed_at)
    : shared_{shared},
      shipper_{shipper},
      inherited_{shared.history().last},
      expected_{won.record.slaves},
      arrival_deadline_{claimed_at + shared.options.join_timeout},
      maximal_{won.record.slaves},
      renewed_at_{claimed_at} {
  std::erase(expected_, won.former_holder);
  // In a new grid (`is_bootstrapping`) any replica may take over, so the master must not acknowledge changes yet. Add a
  // placeholder slave that is never active: it blocks acknowledgements until the first renewal of the record removes
  // it.
  if (won.record.is_bootstrapping) maximal_.emplace_back();
}

bool in_sync_set::lacks_slave() const {
  return !std::ranges::all_of(maximal_, [this](const listed_replica& slave) { return shipper_.is_active(slave); });
}

std::vector<listed_replica> in_sync_set::wanted(instant now) const {
  auto out = shipper_.listable_slaves(inherited_);
  // Keep disconnected slaves listed as in sync while too few slaves are active. No change is acknowledged then, so they
  // miss nothing.
  const bool keeps_all = shipper_.active_count() < shared_.options.active_slaves_min;
  for (const auto& slave : maximal_) {
    if (slave.name.empty() || std::ranges::count(out, slave.name, &listed_replica::name) != 0) continue;
    const bool is_expected = now < arrival_deadline_ && std::ranges::count(expected_, slave) != 0;
    if (keeps_all || is_expected || shipper_.is_active(slave)) out.push_back(slave);
  }
  std::ranges::sort(out, {}, &listed_replica::name);
  return out;
}

void in_sync_set::handle_writing(const std::vector<listed_replica>& slaves) {
  for (const auto& slave : slaves) {
    if (std::ranges::count(maximal_, slave) == 0) maximal_.push_back(slave);
  }
}

void in_sync_set::handle_written(const std::vector<listed_replica>& slaves, instant called_at) {
  maximal_ = slaves;
  renewed_at_ = called_at;
}

void in_sync_set::check_leadership(const std::optional<conditions::arbiter_fault>& arbiter, instant now) {
  if (now < renewal_overdue_at() || !lacks_slave()) return unconfirmed_.reset();
  if (std::exchange(unconfirmed_, conditions::leadership_unconfirmed{arbiter})) return;
  shared_.report(event_kind::takeover_trouble, shared_.options.name, shared_.text_of(*unconfirmed_));
}

// When the renewal of the arbiter's record becomes overdue. From then on, the leadership counts as unconfirmed while an
// in-sync slave is not active. This is before a slave finds the record expired, so that the master has time to
// release the objects that clients have allocated.
instant in_sync_set::renewal_overdue_at() const noexcept {
  return renewed_at_ + shared_.options.failover_timeout * 4 / 5;
}

instant in_sync_set::next_deadline(instant now) const noexcept {
  const auto if_ahead = [now](instant time) { return time > now ? time : instant_never; };
  return std::min(if_ahead(arrival_deadline_), if_ahead(renewal_overdue_at()));
}

}  // namespace muster::grid::replication
