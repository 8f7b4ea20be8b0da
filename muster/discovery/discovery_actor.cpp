#include "muster/discovery/discovery_actor.hpp"

#include <chrono>
#include "muster/base/ascii.hpp"

namespace muster::discovery {
namespace {

constexpr duration repeat_interval = std::chrono::seconds{2};

void report_limit(const discovery_actor::context& self, const std::string& service, const std::string& message) {
  self.write(event{severity::error, "discovery_limit_reached"}.with("service", service).with("message", message));
}

}  // namespace

void discovery_actor::on_start(context& self) {
  keys_.tell(receptionist::subscribe{gateway_key(), self.self()});
  self.every(repeat_interval, discovery_call{discovery_call::verb::repeat});
}

void discovery_actor::receive(context& self, discovery_message input) {
  std::visit([&](auto& content) { this->handle(self, content); }, input);
  if (!std::holds_alternative<listing_part>(input)) self.call_when_drained();
}

void discovery_actor::on_terminated(context& self, const terminated& notice) {
  drop_offers(notice.ref, /*name=*/{});
  drop_subscriptions(notice.ref, /*name=*/{});
  self.call_when_drained();
}

void discovery_actor::on_drained(context& self) {
  any_ref usable;
  for (auto& bridge : bridges_) {
    agent_state state{self.self(), offers_version_};
    if (std::exchange(bridge.sent_version, offers_version_) != offers_version_) {
      state.offers.emplace();
      for (const auto& [owner, instance] : offers_) state.offers->push_back(instance);
    }
    if (bridge.ref == source_) {
      for (const auto& [name, service] : followed_) {
        state.followed.emplace(name, service.index);
        if (service.is_awaited) state.awaited.push_back(name);
      }
    }
    if (bridge.ref.try_tell(std::move(state)) && (!usable || bridge.ref == source_)) usable = bridge.ref;
  }
  // Switch to another replica's cluster bridge if the send to the current one has failed. Waiting for the receptionist
  // would not help: it keeps listing a cluster bridge that only this node cannot reach.
  if (usable && usable != source_) switch_bridge(usable);
}

void discovery_actor::switch_bridge(const any_ref& bridge) {
  source_ = bridge;
  for (auto& [name, service] : followed_) service.index = 0;
}

void discovery_actor::handle(context& self, discovery_call& call) {
  switch (call.what) {
    case discovery_call::verb::offer: return add_offer(self, call);
    case discovery_call::verb::withdraw: return drop_offers(call.user, in_lower_case(call.instance.name));
    case discovery_call::verb::subscribe: return add_subscription(self, call);
    case discovery_call::verb::wake: return await(in_lower_case(call.instance.name));
    case discovery_call::verb::unsubscribe: return drop_subscriptions(call.user, in_lower_case(call.instance.name));
    case discovery_call::verb::repeat: return;
  }
}

void discovery_actor::add_offer(context& self, discovery_call& call) {
  const auto is_replaced = [&](const auto& known) {
    return known.first == call.user && replaces(call.instance, known.second);
  };
  auto total = encoded_bytes_of(call.instance);
  for (const auto& known : offers_) total += is_replaced(known) ? 0 : encoded_bytes_of(known.second);
  if (total > offered_bytes_max) {
    return report_limit(self, call.instance.name,
                        fmt::format("the offer was rejected: a program's offers may have at most {} bytes in total; "
                                    "withdraw other offers, or shorten their tags and metadata",
                                    offered_bytes_max));
  }
  std::erase_if(offers_, is_replaced);
  offers_.emplace_back(call.user, std::move(call.instance));
  ++offers_version_;
  self.watch(call.user);
}

void discovery_actor::add_subscription(context& self, const discovery_call& call) {
  const auto& name = call.instance.name;
  if (followed_.size() >= followed_max && !followed_.contains(in_lower_case(name))) {
    return report_limit(self, name,
                        fmt::format("the subscription was rejected: a program may follow at most {} services; "
                                    "unsubscribe from another one first",
                                    followed_max));
  }
  auto& service = followed_[in_lower_case(name)];
  std::erase_if(service.subscriptions, [&](const subscription& known) { return known.subscriber.ref() == call.user; });
  service.subscriptions.push_back({name, conflated_ref{call.subscriber}});
  if (service.shown) service.subscriptions.back().subscriber.tell({name, *service.shown});
  self.watch(call.user);
}

void discovery_actor::await(const std::string& name) {
  const auto found = followed_.find(name);
  if (found != followed_.end()) found->second.is_awaited = !found->second.shown || found->second.shown->empty();
}

void discovery_actor::drop_offers(const any_ref& owner, std::string_view name) {
  offers_version_ += std::erase_if(offers_, [&](const auto& known) {
    return known.first == owner && (name.empty() || in_lower_case(known.second.name) == name);
  });
}

void discovery_actor::drop_subscriptions(const any_ref& subscriber, std::string_view name) {
  for (auto& [key, service] : followed_) {
    if (!name.empty() && key != name) continue;
    std::erase_if(service.subscriptions,
                  [&](const subscription& known) { return known.subscriber.ref() == subscriber; });
  }
  std::erase_if(followed_, [](const auto& entry) { return entry.second.subscriptions.empty(); });
}

void discovery_actor::handle(context& self, const listing<agent_state>& found) {
  bridges_.clear();
  for (const auto& ref : found.refs) bridges_.push_back({ref});
  if (bridges_.empty() || std::find(found.refs.begin(), found.refs.end(), source_) != found.refs.end()) return;
  // Choose by the hash of the node's name, to spread the programs over the replicas.
  switch_bridge(bridges_[std::hash<std::string>{}(self.self().address().node.name) % bridges_.size()].ref);
}

void discovery_actor::handle(context&, const offers_wanted& request) {
  for (auto& bridge : bridges_) {
    if (bridge.ref == request.gateway) bridge.sent_version = 0;
  }
}

void discovery_actor::handle(context&, listing_part& part) {
  const auto found = followed_.find(part.name);
  if (found == followed_.end() || part.gateway != source_) return;
  auto& service = found->second;
  auto& whole = service.arriving;
  if (part.offset == 0) {
    whole = std::move(part);
  } else if (part.index == whole.index && part.offset == whole.instances.size()) {
    whole.instances.insert(whole.instances.end(), part.instances.begin(), part.instances.end());
  } else {
    return;  // A part was lost. The next `agent_state` requests the listing again.
  }
  if (whole.instances.size() != whole.total) return;
  service.index = whole.index;
  service.is_awaited &= whole.instances.empty();
  if (std::exchange(service.shown, std::exchange(whole.instances, {})) == service.shown) return;
  for (const auto& [name, subscriber] : service.subscriptions) subscriber.tell({name, *service.shown});
}

}  // namespace muster::discovery
