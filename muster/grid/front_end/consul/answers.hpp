#pragma once

#include "muster/grid/front_end/consul/query.hpp"

/// The JSON of the reads, each named after its path. Every host counts as a node, and so does the address of each
/// instance that has no host.
namespace muster::consul {

// agent_answers.cpp
[[nodiscard]] result<written> agent_self(const reading& in);
[[nodiscard]] result<written> agent_members(const reading& in);
[[nodiscard]] result<written> agent_services(const reading& in);
[[nodiscard]] result<written> agent_service(const reading& in);
[[nodiscard]] result<written> agent_checks(const reading& in);
[[nodiscard]] result<written> agent_health_by_id(const reading& in);
[[nodiscard]] result<written> agent_health_by_name(const reading& in);

// answers.cpp
[[nodiscard]] result<written> catalog_datacenters(const reading& in);
[[nodiscard]] result<written> catalog_services(const reading& in);
[[nodiscard]] result<written> catalog_service(const reading& in);
[[nodiscard]] result<written> catalog_nodes(const reading& in);
[[nodiscard]] result<written> catalog_node(const reading& in);
[[nodiscard]] result<written> catalog_node_services(const reading& in);
[[nodiscard]] result<written> health_service(const reading& in);
[[nodiscard]] result<written> health_checks(const reading& in);
[[nodiscard]] result<written> health_node(const reading& in);
[[nodiscard]] result<written> health_state(const reading& in);
[[nodiscard]] result<written> status_leader(const reading& in);
[[nodiscard]] result<written> status_peers(const reading& in);
/// There is no mesh and no peer, so they have no instances.
[[nodiscard]] result<written> no_instances(const reading& in);
/// There is no key-value store, so no key exists.
[[nodiscard]] result<written> missing_key(const reading& in);

}  // namespace muster::consul
