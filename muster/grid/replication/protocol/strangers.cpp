#include "muster/grid/replication/protocol/strangers.hpp"

#include <algorithm>

#include "muster/grid/replication/recovery/homecoming.hpp"

namespace muster::replication {

answer_verdict judge_answer(const self_description& asker, const self_description& sender, const trail& way,
                            bool keeps_role) {
  const bool is_other_grid =
      sender.history.has_database() ? sender.history.database != asker.history.database : sender.role == role::master;
  if (!asker.history.has_database() || !is_other_grid) return answer_verdict::counts;
  // An operator who asks for a copy may well have replaced the database at a known address.
  if (way.is_configured && (way.recorded.empty() || asker.phase == phase::copying)) return answer_verdict::counts;
  // A replica without a database has only just started. One that has lost its disk must be called until it is back.
  const bool may_come_home = keeps_role && is_newly_founded(sender.history) &&
                             std::ranges::count(way.recorded, sender.name, &replica_info::name) != 0;
  return sender.history.has_database() && !may_come_home ? answer_verdict::stranger : answer_verdict::ignored;
}

}  // namespace muster::replication
