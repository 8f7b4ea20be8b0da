#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>
#include "muster/actor/conflated_ref.hpp"
#include "muster/discovery/discovery.hpp"
#include "muster/discovery/messages.hpp"

namespace muster::discovery {

/// The message with which a `handle` passes a call to its actor.
struct discovery_call {
  static constexpr bool skips_dead_letter = true;
  enum class verb : std::uint8_t { offer, withdraw, subscribe, wake, unsubscribe, repeat };
  verb what{};
  any_ref user{};
  service_instance instance{};  ///< the instance to offer; the other verbs use only its name
  actor_ref<service_listing> subscriber{};
};

/// Whether the offered instance `next` replaces the instance `known`, which the same actor offered earlier.
[[nodiscard]] inline bool replaces(const service_instance& next, const service_instance& known) noexcept {
  return known.name == next.name && known.id == next.id && (!next.id.empty() || known.port == next.port);
}

using discovery_message = std::variant<discovery_call, listing<agent_state>, offers_wanted, listing_part>;

/// The actor behind a `handle` that talks directly to replicas. It sends the instances that this program offers to the
/// cluster bridge of every replica, and gets the listings of the followed services from one of them.
class discovery_actor final : public actor<discovery_message> {
 public:
  explicit discovery_actor(receptionist::handle keys) : keys_{std::move(keys)} {}

  void on_start(context& self) override;
  void receive(context& self, discovery_message input) override;
  void on_terminated(context& self, const terminated& notice) override;
  void on_drained(context& self) override;

 private:
  struct subscription {
    std::string name;
    conflated_ref<service_listing> subscriber;
  };
  struct followed_service {
    std::vector<subscription> subscriptions;
    std::optional<std::vector<service_instance>> shown;
    std::uint64_t index{0};  ///< the index of the last listing from `source_`, or 0
    listing_part arriving;
    bool is_awaited{false};  ///< an on-demand start was requested (`handle::wake`), and no instance is listed yet
  };

  void handle(context& self, discovery_call& call);
  void handle(context& self, const listing<agent_state>& found);
  void handle(context& self, const offers_wanted& request);
  void handle(context& self, listing_part& part);
  void switch_bridge(const any_ref& bridge);
  void add_offer(context& self, discovery_call& call);
  void add_subscription(context& self, const discovery_call& call);
  void await(const std::string& name);
  /// Removes the owner's offers for the service `name`. An empty name matches all services.
  void drop_offers(const any_ref& owner, std::string_view name);
  void drop_subscriptions(const any_ref& subscriber, std::string_view name);

  receptionist::handle keys_;
  std::vector<std::pair<any_ref, service_instance>> offers_;
  std::uint64_t offers_version_{0};
  std::map<std::string, followed_service> followed_;
  struct bridge_link {
    actor_ref<agent_state> ref;
    std::uint64_t sent_version{0};
  };
  std::vector<bridge_link> bridges_;
  any_ref source_;  ///< the cluster bridge of the replica that currently sends the listings
};

}  // namespace muster::discovery
