#pragma once

#include <string>

#include "muster/grid/registry/replica/replica_directory.hpp"

namespace muster::grid::registry {

[[nodiscard]] inline replica_report report_of(const std::string& name, const std::string& version = "0.9.0") {
  replica_report out;
  out.published.name = name;
  out.condition.version = version;
  return out;
}

[[nodiscard]] inline replication::replica_info info_of(const replica_report& report) {
  return {report.published.name, encode(report)};
}

/// The state of the master "a", which has no slave yet.
[[nodiscard]] inline published_state state_of_master() {
  published_state out;
  out.own_report = std::make_shared<const replica_report>(report_of("a"));
  out.replicas = std::make_shared<const replica_list>();
  out.role = replication::role::master;
  out.accepts_changes = true;
  out.master_name = "a";
  return out;
}

}  // namespace muster::grid::registry
