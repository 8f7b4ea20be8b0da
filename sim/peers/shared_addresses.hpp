#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "muster/cluster/dial_plan.hpp"
#include "sim/links.hpp"

namespace muster::sim::peers {

/// What a process finds at the endpoint that all machines share, as all machines with Docker share 172.17.0.1.
enum class shared_endpoint : std::uint8_t { none, own_process, closed_port, neighbour };
[[nodiscard]] std::string_view to_string(shared_endpoint kind) noexcept;

/// Addresses with two endpoints: the host's own, and then one that all machines share. This class plays the part of the
/// transports when a host's own endpoint fails, and decides as they do, with a `cluster::dial_plan`.
class shared_addresses {
 public:
  using failure = cluster::dial_plan::failure;
  enum class outcome : std::uint8_t { lost, refused, reaches_neighbour };

  struct options {
    shared_endpoint leads_to{shared_endpoint::none};
    bool is_recognized{true};  ///< a transport sees that the shared endpoint is on its own machine
    bool is_trusted{false};    ///< only for `sabotage::trusts_shared_address`
  };

  explicit shared_addresses(const options& settings) : options_{settings} {}

  [[nodiscard]] bool is_enabled() const noexcept { return options_.leads_to != shared_endpoint::none; }

  /// From `from`, even the own endpoint of `to` leads to another machine, which refuses connections.
  void misroute(node_index from, node_index to) { misrouted_.emplace(from, to); }
  void repair_routes() noexcept { misrouted_.clear(); }
  [[nodiscard]] bool is_misrouted(node_index from, node_index to) const { return misrouted_.contains({from, to}); }

  /// A process has started on this host. It knows nothing about the others' endpoints, nor they about its own.
  void forget(node_index host);
  void record_reached(node_index from, node_index to) { histories_[{from, to}].own_has_accepted = true; }
  /// The result of an attempt to connect in which the own endpoint of `to` fails.
  [[nodiscard]] outcome dial(node_index from, node_index to, failure at_own_endpoint, bool neighbour_answers);

 private:
  struct history {
    bool own_has_accepted{false};
    bool shared_has_accepted{false};
  };

  options options_;
  std::map<std::pair<node_index, node_index>, history> histories_;
  std::set<std::pair<node_index, node_index>> misrouted_;
};

}  // namespace muster::sim::peers
