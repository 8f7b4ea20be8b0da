#include "muster/discovery/discovery.hpp"

#include "muster/discovery/discovery_actor.hpp"

namespace muster::discovery {
namespace {

void send(const any_ref& to, discovery_call call) {
  const auto& target = actor_kernel::refs::target(to);
  actor_kernel::refs::typed<discovery_call>(target, actor_kernel::acceptor_of<discovery_call>(*target))
      .tell(std::move(call));
}

}  // namespace

result<void> handle::try_offer(const any_ref& owner, service_instance instance) const {
  if (!owner || instance.port == 0) {
    return fail(errc::invalid_argument, "the offer for the service '{}' needs an owner actor and a port other than 0",
                instance.name);
  }
  if (auto valid = check_limits(instance); !valid) return valid;
  send(actor_, {discovery_call::verb::offer, owner, std::move(instance)});
  return {};
}

void handle::offer(const any_ref& owner, service_instance instance) const {
  if (const auto offered = try_offer(owner, std::move(instance)); !offered) throw refused{offered.error()};
}

void handle::withdraw(const any_ref& owner, std::string_view name) const {
  send(actor_, {discovery_call::verb::withdraw, owner, {std::string{name}}});
}

void handle::subscribe(std::string_view name, const actor_ref<service_listing>& subscriber) const {
  const service_instance wanted{std::string{name}};
  if (const auto valid = check_limits(wanted); !valid) throw refused{valid.error()};
  send(actor_, {discovery_call::verb::subscribe, subscriber, wanted, subscriber});
}

void handle::wake(std::string_view name, const actor_ref<service_listing>& subscriber) const {
  subscribe(name, subscriber);
  send(actor_, {discovery_call::verb::wake, subscriber, {std::string{name}}});
}

void handle::unsubscribe(std::string_view name, const any_ref& subscriber) const {
  send(actor_, {discovery_call::verb::unsubscribe, subscriber, {std::string{name}}});
}

handle start(actor_system& system, const receptionist::handle& keys) {
  const auto spawned = system.try_spawn_system<discovery_actor>({.name = "cluster/discovery", .is_brief = true}, keys);
  const any_ref running = spawned ? any_ref{*spawned} : system.find("/system/cluster/discovery");
  if (!running) throw refused{spawned.error()};
  return handle{running};
}

}  // namespace muster::discovery
