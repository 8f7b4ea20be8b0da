#include "muster/client/discovery.hpp"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "muster/base/ascii.hpp"
#include "muster/discovery/discovery_actor.hpp"

namespace muster::discovery {
namespace {

/// A service's instances, under its name in lower case.
struct found_instances {
  static constexpr bool skips_dead_letter = true;
  std::string key;
  std::vector<service_instance> instances;
};

/// The actor that executes the calls of a `handle` through a `client::agent`. It runs on a blocking thread, because a
/// deregistration waits for the agent.
class client_bridge final : public actor_of<discovery_call, found_instances> {
 public:
  explicit client_bridge(client::agent source) : agent_{std::move(source)} {}

  void receive(context& self, const discovery_call& call) {
    const auto key = in_lower_case(call.instance.name);
    try {
      switch (call.what) {
        case discovery_call::verb::offer: return add_offer(self, call);
        case discovery_call::verb::withdraw: return drop_offers(call.user, key);
        case discovery_call::verb::subscribe: return add_subscription(self, key, call);
        case discovery_call::verb::wake: return wake(self, key);
        case discovery_call::verb::unsubscribe: return drop_subscriptions(call.user, key);
        case discovery_call::verb::repeat: return;
      }
    } catch (const refused& failure) {
      self.write(event{severity::error, "discovery_limit_reached"}
                     .with("service", key)
                     .with("message", std::string{"the offer or subscription was rejected: "} + failure.what()));
    }
  }

  void receive(context&, found_instances news) {
    const auto found = followed_.find(news.key);
    if (found == followed_.end()) return;
    auto& service = found->second;
    if (std::exchange(service.shown, std::move(news.instances)) == service.shown) return;
    for (const auto& [name, subscriber] : service.subscriptions) subscriber.tell({name, *service.shown});
  }

  void on_terminated(context&, const terminated& notice) override {
    drop_offers(notice.ref, /*key=*/{});
    drop_subscriptions(notice.ref, /*key=*/{});
  }

  void on_stop(context&) override {
    offers_.clear();
    followed_.clear();
  }

 private:
  struct owned_offer {
    any_ref owner;
    service_instance instance;
    client::registration registration;
  };
  struct followed_service {
    /// Each subscriber, with the service's name as that subscriber spelled it.
    std::vector<std::pair<std::string, conflated_ref<service_listing>>> subscriptions{};
    std::optional<std::vector<service_instance>> shown{};
    client::service_watch watch;
  };

  void add_offer(context& self, const discovery_call& call) {
    auto registration = agent_.offer(call.instance);
    std::erase_if(offers_, [&](const owned_offer& known) {
      return known.owner == call.user && replaces(call.instance, known.instance);
    });
    offers_.push_back({call.user, call.instance, std::move(registration)});
    self.watch(call.user);
  }

  void add_subscription(context& self, const std::string& key, const discovery_call& call) {
    if (!followed_.contains(key)) followed_.emplace(key, followed_service{.watch = follow(self, key, {})});
    auto& service = followed_.at(key);
    std::erase_if(service.subscriptions, [&](const auto& known) { return known.second.ref() == call.user; });
    const auto& [name, subscriber] = service.subscriptions.emplace_back(call.instance.name, call.subscriber);
    if (service.shown) subscriber.tell({name, *service.shown});
    self.watch(call.user);
  }

  void wake(context& self, const std::string& key) {
    const auto found = followed_.find(key);
    if (found == followed_.end() || (found->second.shown && !found->second.shown->empty())) return;
    found->second.watch = {};  // stop the old watch first, so that it cannot deliver a stale list later
    found->second.watch = follow(self, key, {.wakes = true});
  }

  client::service_watch follow(context& self, const std::string& key, client::follow_options options) const {
    const auto pass_on = [key, bridge = self.self()](const client::service_view& view) {
      bridge.tell(found_instances{key, view.instances});
    };
    return agent_.follow(key, pass_on, options);
  }

  /// Withdraws the owner's offers of the service `key`, or of all services if `key` is empty.
  void drop_offers(const any_ref& owner, std::string_view key) {
    std::erase_if(offers_, [&](const owned_offer& known) {
      return known.owner == owner && (key.empty() || in_lower_case(known.instance.name) == key);
    });
  }

  /// Ends the subscriber's subscriptions to the service `key`, or to all services if `key` is empty.
  void drop_subscriptions(const any_ref& subscriber, std::string_view key) {
    for (auto& [known_key, service] : followed_) {
      if (!key.empty() && known_key != key) continue;
      std::erase_if(service.subscriptions, [&](const auto& known) { return known.second.ref() == subscriber; });
    }
    std::erase_if(followed_, [](const auto& entry) { return entry.second.subscriptions.empty(); });
  }

  client::agent agent_;
  std::vector<owned_offer> offers_;
  std::map<std::string, followed_service> followed_;
};

}  // namespace

handle start(actor_system& system, const client::agent& agent) {
  const auto spawned =
      system.try_spawn_system<client_bridge>({.name = "discovery", .threads = actor_threads::blocking}, agent);
  const any_ref running = spawned ? any_ref{*spawned} : system.find("/system/discovery");
  if (!running) throw refused{spawned.error()};
  return handle{running};
}

}  // namespace muster::discovery
