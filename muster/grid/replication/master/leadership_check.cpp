#include "muster/grid/replication/master/leadership_check.hpp"

namespace muster::grid::replication {

void leadership_check::advance(instant now) {
  while (answered_ < wanted_) {
    if (begun_ == answered_) {
      ++begun_;
      begun_at_ = now;
      mark_ = ++shared_.replica_set.version;
    }
    const bool have_all_answered = slaves_.await_echo(mark_, now) && !in_sync_.lacks_slave();
    if (!have_all_answered && in_sync_.renewed_at() <= begun_at_) return;
    answered_ = begun_;
  }
}

}  // namespace muster::grid::replication
