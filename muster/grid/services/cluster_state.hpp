#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>
#include "muster/base/service_instance.hpp"
#include "muster/grid/catalog/named_map.hpp"

namespace muster::grid::services {

struct cluster_member {
  std::string name;
  std::string address;
  std::vector<std::string> roles;
  /// "up" or "unreachable"; for this replica's own entry also "joining" or "left". Points to a string literal.
  std::string_view state;
};

struct cluster_key {
  std::string type{};  ///< the message type of the actor that was registered last
  std::map<std::string, std::size_t> actors_by_node{};
  bool is_singleton{false};
};

struct actor_offer {
  service_instance instance;  ///< its id and address are always set
  std::string node;
  bool is_reachable{true};

  friend bool operator==(const actor_offer&, const actor_offer&) = default;
};

/// The cluster of actors that a replica has joined. It is never stored, and copies are cheap.
struct cluster_state {
  std::shared_ptr<const std::vector<cluster_member>> members{std::make_shared<std::vector<cluster_member>>()};
  catalog::named_map<cluster_key> keys{};
  catalog::named_map<actor_offer> offers{};
};

}  // namespace muster::grid::services
