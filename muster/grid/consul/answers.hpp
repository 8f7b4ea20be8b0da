#pragma once

#include <string>
#include "muster/grid/consul/query.hpp"

/// The JSON of the reads, each named after its path. Every address with an instance counts as a node.
namespace muster::consul {

[[nodiscard]] result<std::string> agent_self(const reading& in);
[[nodiscard]] result<std::string> agent_services(const reading& in);
[[nodiscard]] result<std::string> agent_service(const reading& in);
[[nodiscard]] result<std::string> agent_checks(const reading& in);
[[nodiscard]] result<std::string> catalog_datacenters(const reading& in);
[[nodiscard]] result<std::string> catalog_services(const reading& in);
[[nodiscard]] result<std::string> catalog_service(const reading& in);
[[nodiscard]] result<std::string> catalog_nodes(const reading& in);
[[nodiscard]] result<std::string> catalog_node(const reading& in);
[[nodiscard]] result<std::string> health_service(const reading& in);
[[nodiscard]] result<std::string> health_checks(const reading& in);
[[nodiscard]] result<std::string> health_node(const reading& in);
[[nodiscard]] result<std::string> health_state(const reading& in);
[[nodiscard]] result<std::string> status_leader(const reading& in);
[[nodiscard]] result<std::string> status_peers(const reading& in);

}  // namespace muster::consul
