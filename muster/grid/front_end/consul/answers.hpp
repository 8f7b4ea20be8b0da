#pragma once

#include "muster/grid/front_end/consul/query.hpp"

/// These functions build the JSON answers of Consul's read routes, and are named after their paths. Every host counts
/// as a node, and so does the address of each instance that has no host.
namespace muster::grid::front_end::consul {

// The answers under /v1/agent/ (agent_answers.cpp).
[[nodiscard]] result<written> agent_self(const reading& in);
[[nodiscard]] result<written> agent_members(const reading& in);
[[nodiscard]] result<written> agent_services(const reading& in);
[[nodiscard]] result<written> agent_service(const reading& in);
[[nodiscard]] result<written> agent_checks(const reading& in);
[[nodiscard]] result<written> agent_health_by_id(const reading& in);
[[nodiscard]] result<written> agent_health_by_name(const reading& in);

// The answers about the catalog, health and status (answers.cpp).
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
/// Answers a query for mesh or peered instances with an empty list, because Muster has neither.
[[nodiscard]] result<written> no_instances(const reading& in);
/// Answers a read of a key with 404, because Muster has no key-value store.
[[nodiscard]] result<written> missing_key(const reading& in);

}  // namespace muster::grid::front_end::consul
