#pragma once

#include <map>

#include "muster/grid/node/context.hpp"

namespace muster::grid::node {

/// Runs preflight checks (`protocol::check_start`). It maps the plan's user to a system account, as a start would,
/// and then has `server_host` check the plan.
class start_checks {
 public:
  explicit start_checks(context& shared) : shared_{shared} {}

  /// Starts a preflight check. `present` is the server's current plan, or null.
  void begin(const protocol::check_start& command, const shared_plan& present, const caller& requester);
  /// Each overload handles the result of one step, and returns false if the ticket does not belong to a preflight
  /// check.
  [[nodiscard]] bool handle(const call_done& done);
  [[nodiscard]] bool handle(const action_done& done);

 private:
  struct open_check {
    caller requester;
    std::shared_ptr<catalog::descriptor::server_plan> plan;
    bool needs_room;
  };
  void ask_host(const open_check& check);

  context& shared_;
  std::map<std::uint64_t, open_check> by_ticket_;
};

}  // namespace muster::grid::node
