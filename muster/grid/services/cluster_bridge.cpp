#include "muster/grid/services/cluster_bridge.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>
#include "muster/actor/conflated_ref.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/discovery/messages.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::services::cluster_bridge {
namespace {

using discovery::agent_state;

constexpr std::size_t part_bytes = std::size_t{64} << 10U;
/// How long a newly started bridge waits before it sends instance lists. The programs need this time to register their
/// instances with it again.
constexpr duration warm_up = std::chrono::milliseconds{500};

struct new_view {
  static constexpr bool is_subscription_update = true;
  services::view view;
};
struct key_changes {
  static constexpr bool skips_dead_letter = true;
  std::vector<gossip::change> changes;
  bool starts_over{false};
};
struct warmed_up {
  static constexpr bool skips_dead_letter = true;
};
using bridge_message = std::variant<agent_state, new_view, key_changes, warmed_up, cluster::member_news>;

class key_observer final : public cluster::registration_observer {
 public:
  explicit key_observer(actor_ref<key_changes> target) : target_{std::move(target)} {}
  void handle_update(const cluster::registration_update& update) override {
    if (!update.changes.empty() || update.reopened) target_.tell({update.changes, update.reopened});
  }

 private:
  actor_ref<key_changes> target_;
};

std::string host_of(const cluster::member& member) {
  auto endpoints = config::parse_endpoints(member.address).value_or(std::vector<config::endpoint_text>(1));
  std::stable_partition(endpoints.begin(), endpoints.end(), [](const auto& one) { return !one.is_loopback(); });
  return endpoints.front().host.value_or("");
}

std::string_view state_of(const cluster::member& member, const cluster::member_snapshot& all) {
  if (member.node != all.self || all.phase == cluster::phase::joined) return member.is_reachable ? "up" : "unreachable";
  return all.phase == cluster::phase::joining ? "joining" : "left";
}

/// Splits the service's passing instances into messages of about `part_bytes` each. A null `service` gives one empty
/// message.
std::vector<discovery::listing_part> parts_of(discovery::listing_part empty, const services::service* service) {
  if (service == nullptr) return {empty};
  const auto passing = service->callable(catalog::health::passing);
  empty.total = passing.size();
  std::vector parts{empty};
  for (std::size_t size = 0; const auto* one : passing) {
    if (size >= part_bytes) {
      size = 0;
      parts.push_back(empty);
    }
    parts.back().instances.emplace_back(one->record->instance).address = one->address();
    size += encoded_bytes_of(parts.back().instances.back());
    ++empty.offset;
  }
  return parts;
}

class bridge_actor final : public actor<bridge_message> {
 public:
  bridge_actor(std::shared_ptr<cluster::node> node, receptionist::handle keys, state_sink publish, wake_sink wake)
      : node_{std::move(node)}, keys_{std::move(keys)}, publish_{std::move(publish)}, wake_{std::move(wake)} {}

  void on_start(context& self) override {
    node_->subscribe(self.self());
    (void)node_->post([observer = std::make_shared<key_observer>(self.self())](cluster::registrations& all) {
      all.observe(observer);
    });
  }
  void receive(context& self, bridge_message input) override {
    std::visit([&](auto& content) { this->handle(self, content); }, input);
  }
  void on_terminated(context& self, const terminated& notice) override {
    const auto found = programs_.find(notice.ref.address());
    if (found == programs_.end()) return;
    found->second.offers.clear();
    show_offers(self, found->second);
    programs_.erase(found);
  }
  void on_drained(context&) override { publish_(std::make_shared<const cluster_state>(state_)); }

 private:
  struct program {
    decltype(agent_state::agent) agent;
    std::uint64_t offers_version{0};
    std::vector<service_instance> offers;
    std::set<std::string> shown;  ///< the keys of this program's entries in `cluster_state::offers`
    std::map<std::string, std::uint64_t> followed;
  };

  void handle(context& self, agent_state& told) {
    if (!told.agent) return;
    self.watch(told.agent);
    auto& sender = programs_[told.agent.address()];
    sender.agent = told.agent;
    sender.followed = std::move(told.followed);
    if (told.offers) {
      sender.offers_version = told.offers_version;
      sender.offers = *std::move(told.offers);
      std::erase_if(sender.offers, [](const service_instance& offer) { return !check_limits(offer); });
      show_offers(self, sender);
    }
    if (sender.offers_version != told.offers_version) {
      (void)sender.agent.try_tell(discovery::offers_wanted{self.self()});
    }
    for (const auto& [name, index] : sender.followed) send_listing(self, sender, name);
    for (auto& name : told.awaited) wake_({std::move(name)});
  }

  void handle(context& self, new_view& update) {
    const auto previous = std::exchange(view_, std::move(update.view));
    if (!previous) return open(self);
    deployment::observation::for_each_changed(previous->by_name, view_->by_name,
                                              [&](std::string_view changed, const auto*) {
                                                const std::string name{changed};
                                                for (auto& [address, follower] : programs_)
                                                  this->send_listing(self, follower, name);
                                              });
  }

  void handle(context& self, warmed_up&) {
    is_warm_ = true;
    for (auto& [address, follower] : programs_) {
      for (const auto& [name, index] : follower.followed) send_listing(self, follower, name);
    }
  }

  void handle(context& self, const cluster::member_news& update) {
    const auto previous = std::exchange(members_, update.now);
    std::vector<cluster_member> members;
    for (const auto& one : members_->members) {
      members.push_back({one.node.name, one.address, one.roles, state_of(one, *members_)});
    }
    state_.members = std::make_shared<const std::vector<cluster_member>>(std::move(members));
    for (auto& [address, known] : programs_) show_offers(self, known);
    const bool has_arrived =
        previous->phase != members_->phase || previous->self != members_->self || previous->members.size() == 1;
    if (view_ && has_arrived && members_->phase == cluster::phase::joined) open(self);
    self.call_when_drained();
  }

  void handle(context& self, const key_changes& update) {
    if (update.starts_over) state_.keys = {};
    for (const auto& change : update.changes) count(change);
    self.call_when_drained();
  }

  void open(context& self) {
    keys_.tell(receptionist::register_{discovery::gateway_key(), self.self()}.while_alive());
    is_warm_ = false;
    self.after(warm_up, warmed_up{});
  }

  void count(const gossip::change& change) {
    const auto known = state_.keys.erase(change.key.view());
    auto key = known ? known->value : cluster_key{};
    const std::string node{change.origin.node.view()};
    if (!change.vanished) {
      ++key.actors_by_node[node];
      key.type = change.entry.type.view();
      // Recognise a singleton by its actor path. In all releases only singletons have a path of this form, so programs
      // need not announce them.
      const auto path = change.entry.path.view();
      key.is_singleton = path.starts_with("/user/$") && path.ends_with(fmt::format("/{}/instance", change.key.view()));
    } else if (key.actors_by_node[node]-- <= 1) {
      key.actors_by_node.erase(node);
    }
    if (!key.actors_by_node.empty()) state_.keys.put(change.key.view(), std::move(key));
  }

  void show_offers(context& self, program& owner) {
    const auto node = owner.agent.address().node;
    const auto* member = members_->find(node);
    auto stale = std::exchange(owner.shown, {});
    for (std::size_t i = 0; member != nullptr && i < owner.offers.size(); ++i) {
      actor_offer offer{owner.offers[i], node.name, member->is_reachable};
      auto& instance = offer.instance;
      if (instance.address.empty()) instance.address = host_of(*member);
      if (instance.id.empty()) instance.id = fmt::format("{}:{}", node.name, instance.port);
      const auto& key =
          *owner.shown
               .insert(fmt::format("{}#{}\n{}\n{}", node.name, node.incarnation.value(), instance.name, instance.id))
               .first;
      stale.erase(key);
      if (const auto* known = state_.offers.get(key); known == nullptr || *known != offer) {
        state_.offers.put(key, offer);
      }
    }
    for (const auto& key : stale) state_.offers.erase(key);
    self.call_when_drained();
  }

  void send_listing(context& self, program& follower, const std::string& name) {
    const auto known = follower.followed.find(name);
    if (!is_warm_ || known == follower.followed.end()) return;
    const auto index = view_->index_of(name);
    if (std::exchange(known->second, index) == index) return;
    if (parts_.empty() || parts_.front().name != name || parts_.front().index != index) {
      parts_ = parts_of({self.self(), name, index}, view_->find(name));
    }
    for (const auto& part : parts_) {
      if (!follower.agent.try_tell(part)) return;
    }
  }

  const std::shared_ptr<cluster::node> node_;
  const receptionist::handle keys_;
  const state_sink publish_;
  const wake_sink wake_;
  std::shared_ptr<const cluster::member_snapshot> members_{node_->members()};
  std::optional<services::view> view_;
  bool is_warm_{false};
  std::map<actor_address, program> programs_;
  cluster_state state_;
  std::vector<discovery::listing_part> parts_;  ///< the last instance list, cached because many programs may need it
};

}  // namespace

view_sink start(actor_system& system, std::shared_ptr<cluster::node> node, receptionist::handle keys,
                state_sink publish, wake_sink wake) {
  const conflated_ref<new_view> target{
      system.spawn<bridge_actor>("gateway", std::move(node), std::move(keys), std::move(publish), std::move(wake))};
  return [target](services::view view) { target.tell({std::move(view)}); };
}

}  // namespace muster::grid::services::cluster_bridge
