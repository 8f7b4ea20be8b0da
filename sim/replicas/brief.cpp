#include <fmt/format.h>

#include "sim/replicas/node.hpp"

namespace muster::sim::replicas {

namespace {

using namespace grid::replication;

std::string describe_position(const history& replica_history) {
  return fmt::format("term {} last {} acknowledged {}", replica_history.terms.current().number, replica_history.last,
                     replica_history.acknowledged);
}

std::string describe_replica(const self_description& replica) {
  return fmt::format("{} {} {} {}", replica.name, to_string(replica.role), to_string(replica.phase),
                     describe_position(replica.history));
}

struct brief_visitor {
  std::string operator()(const describe& message) const {
    return fmt::format("describe {} {}", message.round, describe_replica(message.from));
  }
  std::string operator()(const description& message) const {
    return fmt::format("description {} {}", message.round, describe_replica(message.from));
  }
  std::string operator()(const open& message) const {
    return fmt::format("open {}{}{} {}", message.attempt, message.purpose == open_purpose::copy ? " copy" : "",
                       message.wants_snapshot ? " wants_snapshot" : "", describe_replica(message.from));
  }
  std::string operator()(const refused& message) const {
    return fmt::format("refused {} {}: {}", message.attempt, to_string(message.reason), message.message);
  }
  std::string operator()(const opened& message) const {
    return fmt::format("opened {} session {:x} by {} {}", message.attempt, message.session,
                       message.plan == catch_up_plan::log ? "log" : "snapshot", describe_replica(message.from));
  }
  std::string operator()(const append& message) const {
    return fmt::format("append {:x} {}+{} acknowledged {}{} replica set {}", message.session, message.previous,
                       message.entries.size(), message.acknowledged, message.active ? " active" : "",
                       message.replica_set_version);
  }
  std::string operator()(const appended& message) const {
    return fmt::format("appended {:x} {}", message.session, message.last);
  }
  std::string operator()(const snapshot_chunk& message) const {
    return fmt::format("chunk {:x} {} of {} B{} {}", message.session, message.index, message.content.size_bytes(),
                       message.is_last ? " last" : "", describe_position(message.history));
  }
  std::string operator()(const snapshot_received& message) const {
    return fmt::format("received {:x} {}", message.session, message.next_index);
  }
  std::string operator()(const rejoin& message) const {
    return fmt::format("rejoin {}: {}", static_cast<int>(message.reached), message.text);
  }
  std::string operator()(const closed& message) const {
    return fmt::format("closed {:x} {}: {}", message.session, to_string(message.reason), message.message);
  }
};

}  // namespace

std::string brief(const message& message) { return std::visit(brief_visitor{}, message); }

}  // namespace muster::sim::replicas
