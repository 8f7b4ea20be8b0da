#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/base/instant.hpp"
#include "muster/grid/daemon/settings/machine_position.hpp"
#include "muster/grid/front_end/consul/filter.hpp"
#include "muster/grid/services/snapshot.hpp"

namespace muster::grid::front_end::consul {

/// Identifies the replica or agent that answers a query.
struct identity {
  std::string name{};
  std::string datacenter{};
  std::string address{};
};

inline constexpr std::string_view own_node = "_agent";

/// The parameters with which a read request selects and sorts its results.
struct selection {
  std::string name{};  ///< the name at the end of the path, such as a service's
  std::vector<std::string> tags{};
  bool wants_passing{false};
  std::vector<std::string> node_meta{};  ///< the metadata that a node must have, each as `KEY:VALUE`
  std::string filter_text{};
  bool wants_text{false};
  bool wants_servers{false};
  std::string near{};  ///< sort by distance from this node; may be `own_node`

  friend auto operator<=>(const selection&, const selection&) = default;
};

/// The inputs from which an answer is built.
struct reading {
  const services::snapshot& state;
  const identity& self;
  const selection& wanted;
  const std::optional<consul::filter>& filter;
  std::optional<daemon::machine_position> origin{};  ///< the position of the node `wanted.near`
};

struct written {
  std::string body{};
  unsigned status{200};
  std::pair<std::string, std::string> header{};  ///< an extra header, unless its name is empty
  /// For a list that is sorted by distance: the offset in `body` at which each of the nearest items ends.
  std::vector<std::size_t> nearest_ends{};
};

/// Selects the change counter (index) of the `services::view` that shows when an answer is out of date. With `none`,
/// the answer is not cached and the query does not block on an index. A `constant` answer never changes.
enum class index_scope : std::uint8_t { none, constant, service, catalog, all };

/// How much data an agent needs from a replica in order to answer a query.
enum class extent : std::uint8_t { own, summaries, service, members, everything };

struct query {
  std::string_view route{};  ///< the route's path, as a string literal
  result<written> (*write)(const reading&){nullptr};
  index_scope scope{};
  consul::extent extent{};
  selection wanted{};
  std::optional<consul::filter> filter{};  ///< parsed from `wanted.filter_text`
  std::uint64_t known_index{0};
  std::string known_hash{};  ///< the content hash of an earlier answer; if set, it is used instead of `known_index`
  duration wait{};
  bool needs_master{false};
  bool wakes{false};  ///< start an idle on-demand service, and wait up to `wait` for it
};

}  // namespace muster::grid::front_end::consul
