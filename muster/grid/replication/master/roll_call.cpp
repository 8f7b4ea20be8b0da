#include "muster/grid/replication/master/roll_call.hpp"

namespace muster::replication {

void roll_call::proceed(instant now) {
  while (answered_ < wanted_) {
    if (begun_ == answered_) {
      ++begun_;
      begun_at_ = now;
      mark_ = ++shared_.replica_set.version;
    }
    const bool have_all_answered = slaves_.await_echo(mark_, now) && !slaves_.lacks_awaited_slave();
    if (!have_all_answered && shared_.renewed_at <= begun_at_) return;
    answered_ = begun_;
  }
}

}  // namespace muster::replication
