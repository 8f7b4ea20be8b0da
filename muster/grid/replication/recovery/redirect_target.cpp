#include "muster/grid/replication/recovery/redirect_target.hpp"

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {

bool redirect_target::has_newer_data(const self_description& other) const {
  const auto found = lineage::compare(shared_.history(), other.history);
  const bool is_later = found.is_successor() || found.relation == lineage::relation::ahead;
  if (shared_.phase() != phase::stepped_down) return is_later && is_serving_master(other);
  if (other.role == role::slave) return is_later;
  // In a split brain `other` will step down too, so do not redirect clients to it.
  if (found.relation == lineage::relation::rival && found.copy != lineage::copy_side::own) return false;
  return is_serving_master(other) && reason_to_step_down(shared_.describe_self(), other);
}

void redirect_target::observe(const self_description& other, instant now) {
  if (target_ && target_->incarnation == other.incarnation) target_.reset();
  if (!has_newer_data(other) || (target_ && !is_serving_master(other))) return;
  target_ = other;
  heard_at_ = now;
}

void redirect_target::advance(instant now) {
  if (!target_) return;
  // Forget the redirect target after a long silence. A replica without a session searches for the others within that
  // time, so a running target would have answered.
  const bool is_silent = now >= heard_at_ + 3 * shared_.options.retry_delay_max;
  if (is_silent || shared_.is_master_now() || shared_.phase() == phase::active) target_.reset();
}

}  // namespace muster::grid::replication
