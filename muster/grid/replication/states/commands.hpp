#pragma once

#include <string>

#include "muster/grid/replication/failover/pause_command.hpp"
#include "muster/grid/replication/recovery/rejoin_runner.hpp"
#include "muster/grid/replication/states/role_machine.hpp"

namespace muster::grid::replication {

/// Admits or rejects an operator's commands, and begins their operations. inputs.hpp describes each command. If a
/// function fails, nothing has begun, and the caller must answer the ticket.
///
/// A command that conflicts with a running one fails with `conflict`, and the error names the running command. There
/// are two exceptions: a pause runs beside a rejoin, and a forced promotion cancels a rejoin.
class commands {
 public:
  commands(const replica_parts& parts, role_machine& machine, pause_command& pause, rejoin_runner& rejoins) noexcept
      : parts_{parts}, machine_{machine}, pause_{pause}, rejoins_{rejoins} {}

  [[nodiscard]] result<void> promote(ticket id, const std::string& successor, bool force);
  [[nodiscard]] result<void> pause(ticket id, bool pauses, instant now);
  [[nodiscard]] result<void> bootstrap(ticket id, bool force, instant now);
  [[nodiscard]] result<void> rejoin(ticket id, const std::string& name, instant now);

 private:
  [[nodiscard]] result<void> check_free(bool outranks_rejoin) const;
  [[nodiscard]] result<void> check_promotion_at_master(const std::string& successor, bool force) const;
  [[nodiscard]] result<void> check_promotion_at_slave(const std::string& successor) const;
  [[nodiscard]] operation_slot::on_done answer(ticket id) const;

  const replica_parts parts_;
  shared_state& shared_{parts_.shared};
  role_machine& machine_;
  pause_command& pause_;
  rejoin_runner& rejoins_;
};

}  // namespace muster::grid::replication
