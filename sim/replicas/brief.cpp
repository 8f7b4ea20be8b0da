#include <fmt/format.h>

#include "sim/replicas/node.hpp"

namespace muster::sim::replicas {

namespace {

using namespace replication;

std::string position(const history& held) {
  return fmt::format("term {} last {} acknowledged {}", held.terms.current().number, held.last, held.acknowledged);
}

std::string describe_replica(const self_description& replica) {
  return fmt::format("{} {} {} {}", replica.name, to_string(replica.role), to_string(replica.phase),
                     position(replica.history));
}

struct briefly {
  std::string operator()(const describe& sent) const {
    return fmt::format("describe {} {}", sent.round, describe_replica(sent.from));
  }
  std::string operator()(const description& sent) const {
    return fmt::format("description {} {}", sent.round, describe_replica(sent.from));
  }
  std::string operator()(const open& sent) const {
    return fmt::format("open {}{}{} {}", sent.attempt, sent.purpose == open_purpose::copy ? " copy" : "",
                       sent.wants_snapshot ? " wants_snapshot" : "", describe_replica(sent.from));
  }
  std::string operator()(const refused& sent) const {
    return fmt::format("refused {} {}: {}", sent.attempt, to_string(sent.reason), sent.message);
  }
  std::string operator()(const opened& sent) const {
    return fmt::format("opened {} session {:x} by {} {}", sent.attempt, sent.session,
                       sent.plan == catch_up_plan::log ? "log" : "snapshot", describe_replica(sent.from));
  }
  std::string operator()(const append& sent) const {
    return fmt::format("append {:x} {}+{} acknowledged {}{} roster {}", sent.session, sent.previous,
                       sent.entries.size(), sent.acknowledged, sent.active ? " active" : "", sent.replica_set_version);
  }
  std::string operator()(const appended& sent) const {
    return fmt::format("appended {:x} {}", sent.session, sent.last);
  }
  std::string operator()(const snapshot_chunk& sent) const {
    return fmt::format("chunk {:x} {} of {} B{} {}", sent.session, sent.index, sent.content.size_bytes(),
                       sent.is_last ? " last" : "", position(sent.history));
  }
  std::string operator()(const snapshot_received& sent) const {
    return fmt::format("received {:x} {}", sent.session, sent.next_index);
  }
  std::string operator()(const closed& sent) const {
    return fmt::format("closed {:x} {}: {}", sent.session, to_string(sent.reason), sent.message);
  }
};

}  // namespace

std::string brief(const message& message) { return std::visit(briefly{}, message); }

}  // namespace muster::sim::replicas
