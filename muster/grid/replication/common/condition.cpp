#include "muster/grid/replication/common/condition.hpp"

#include <fmt/format.h>

#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {
namespace {

struct condition_writer {
  const std::string& name;

  std::string operator()(const conditions::database_lost& loss) const {
    const auto lead = fmt::format("'{}' has set its corrupt database aside, and serves again when", name);
    const std::string_view remedy =
        "promote a slave with `muster replicas promote NAME`, or move this database's directory away and restore a "
        "backup";
    if (!loss.needed_from_slave) {
      return fmt::format("{} it has copied the master's database. If there is no master, {}", lead, remedy);
    }
    return fmt::format(
        "{} it reaches a slave that has all its {} changes. If no slave has them all, give up the missing changes: {}. "
        "If the grid has another master, run {}",
        lead, *loss.needed_from_slave, remedy, rejoin_command(name));
  }
  std::string operator()(const conditions::unlisted_copy& copy) const {
    return fmt::format(
        "master '{}' runs on a copied or restored database at an unknown address{}, so '{}' does not follow it; if it "
        "has moved there for good, add that address to this replica's --join or Ice.Default.Locator and restart it, or "
        "else stop that master",
        copy.master, copy.location, name);
  }
  std::string operator()(const conditions::storage_failed& failure) const {
    return fmt::format("the storage of '{}' failed and its state is unknown, so the process exits: {}", name,
                       failure.cause);
  }
  std::string operator()(const conditions::storage_refusal& failure) const {
    return fmt::format("'{}' cannot store new changes: {}", name, failure.cause);
  }
  std::string operator()(const conditions::arbiter_fault& fault) const {
    return fault.is_unreachable ? "automatic failover is not possible: " + fault.cause : fault.cause;
  }
  std::string operator()(const conditions::leadership_unconfirmed& unconfirmed) const {
    return fmt::format(
        "'{}' has lost a slave and cannot renew the arbiter's record, so another replica may have taken over; {}", name,
        unconfirmed.arbiter ? (*this)(*unconfirmed.arbiter) : "the arbiter has not answered");
  }
  std::string operator()(const conditions::awaits_bootstrap& wait) const {
    if (!wait.blocker.empty()) {
      return fmt::format("server agent '{}' is empty, and cannot tell whether a grid exists: {}", name, wait.blocker);
    }
    return fmt::format(
        "server agent '{}' is empty, and has found no server agent with data; to create a new grid, run `muster "
        "bootstrap` once on one server agent; if the grid has existed before, start its other server agents or restore "
        "a backup instead",
        name);
  }
  // These conditions already contain their full text. The check that detects them builds it, because the same text is
  // also sent to the other replica.
  std::string operator()(const conditions::cannot_follow& found) const { return found.reason; }
  std::string operator()(const conditions::stepped_down& found) const { return found.reason; }
  std::string operator()(const conditions::start_refused& found) const { return found.reason; }
  std::string operator()(const conditions::higher_term_seen& found) const { return found.evidence; }
};

}  // namespace

std::string to_text(const condition& value, const std::string& replica_name) {
  return std::visit(condition_writer{replica_name}, value);
}

}  // namespace muster::grid::replication
