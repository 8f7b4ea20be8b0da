#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/base/prng.hpp"
#include "muster/receptionist/listing_table.hpp"
#include "sim/peers/listing_checker.hpp"
#include "sim/peers/scenario.hpp"

namespace muster::sim::peers {

/// Stands in for the receptionist actor of one simulated process, and updates the `listing_table` as that actor does.
/// It accepts local registrations and passes them to the cluster node, which may refuse them afterwards.
class receptionist_driver {
 public:
  receptionist_driver(const scenario& settings, gossip::node_id own_node, sabotage defect, prng& random,
                      listing_checker& checker);

  /// A registration or deregistration for the cluster node, which applies the changes in order.
  struct registration_change {
    gossip::registration registration;
    bool removes{false};
    std::uint64_t number{0};
  };

  // --- calls from the application ---

  void add(const any_key& key, const gossip::entry& entry);
  void remove(const any_key& key, const gossip::entry& entry);
  void subscribe(const any_key& key, subscriber_id subscriber);
  void unsubscribe(const any_key& key, subscriber_id subscriber);
  void forget(subscriber_id subscriber);
  void find(const any_key& key);

  // --- inputs from the cluster node ---

  void handle(const receptionist::store_update& update);
  /// The cluster node has refused the registration in `change`, because a limit was reached.
  void handle_refusal(const registration_change& change);

  /// A random reachable remote actor under this key, if there is one. A non-empty `name` restricts the choice to the
  /// node of that name.
  [[nodiscard]] std::optional<actor_address> pick_reachable(const any_key& key, std::string_view name);
  /// Finds the nodes that have appeared in the listings since the last call, and returns one reachable actor of each.
  [[nodiscard]] std::vector<actor_address> take_actors_of_new_nodes();

  /// Call after each input. Publishes the listings, notifies the subscribers, and returns the new changes.
  [[nodiscard]] std::vector<registration_change> end_turn();

  [[nodiscard]] const std::set<gossip::registration>& own_registrations() const noexcept { return own_; }
  [[nodiscard]] const receptionist::snapshot_table& published() const noexcept { return *published_; }
  [[nodiscard]] const std::set<std::pair<any_key, subscriber_id>>& subscriptions() const noexcept {
    return subscriptions_;
  }

 private:
  const scenario& settings_;
  sabotage defect_;
  prng& random_;
  listing_checker& checker_;
  const std::shared_ptr<receptionist::snapshot_table> published_;
  receptionist::listing_table table_;
  std::set<gossip::registration> own_;
  std::map<gossip::registration, std::uint64_t> last_added_;  ///< the `number` of the latest addition
  std::set<std::pair<any_key, subscriber_id>> subscriptions_;
  std::vector<registration_change> changes_;
  std::uint64_t last_change_number_{0};
  std::set<gossip::origin_id> known_origins_;     ///< nodes that `take_actors_of_new_nodes` has already reported
  std::vector<gossip::change> remote_additions_;  ///< new remote registrations, for `take_actors_of_new_nodes`
};

}  // namespace muster::sim::peers
