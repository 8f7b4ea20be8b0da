#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "muster/placement/region.hpp"
#include "muster/receptionist/receptionist.hpp"

namespace muster::cluster {

/// One actor in the cluster, on the oldest node that hosts it. With `keep_majority` there are never two at a time;
/// without it, each side of a partition has one. The running actor is registered under the key.
///
///     const muster::cluster::singleton tickets{system, cluster, services, ticket_key};   // where it is used or hosted
///     tickets.host<ticket_office>(database);                                             // where it may run
///     tickets.tell(ticket_request{reply_to});
///
/// This is a small handle: copy it, and use it on any thread. Dropping it stops nothing. See docs/guide-singleton.md.
template <typename T>
class singleton {
 public:
  /// Throws `refused` for an invalid option, for a key that is no valid name of an actor, or if the system has a
  /// singleton with this key already.
  singleton(actor_system& system, const std::shared_ptr<node>& joined, receptionist::handle services,
            const service_key<T>& key, const placement_options& options = {})
      : region_{system, joined, placement::layout::singleton, key.id(), options, placement::region::acceptors_for<T>()},
        services_{std::move(services)},
        key_{key},
        ref_{region_.ref<T>(placement::singleton_key)} {}

  /// Lets the singleton run on this node. At each start it is constructed as `A(args...)`, from copies of the
  /// arguments. Throws `refused` at a second call.
  template <actor_class A, typename... Args>
  void host(Args... args) const {
    auto make = [... kept = std::move(args)](const std::string&) {
      return actor_kernel::make_as<actor<typename A::message_type>, A>(kept...);
    };
    auto register_actor = [services = services_, key = key_](const any_ref& started) {
      const auto& target = actor_kernel::refs::target(started);
      const auto typed = actor_kernel::refs::typed<T>(target, actor_kernel::acceptor_of<T>(*target));
      services.tell(receptionist::register_{key, typed}.while_alive());
    };
    region_.host({placement::factory_of<T, A>(std::move(make)), std::move(register_actor)});
  }

  /// A ref that follows the singleton from node to node, for `tell`, `try_tell` and `ask`. Messages wait while it
  /// moves. It never reports `terminated`.
  [[nodiscard]] const actor_ref<T>& ref() const noexcept { return ref_; }
  void tell(T content) const { ref_.tell(std::move(content)); }

  /// The node to which messages go now. Empty while they wait.
  [[nodiscard]] std::optional<actor_node> location() const { return region_.node_of(placement::singleton_key); }

 private:
  placement::region region_;
  receptionist::handle services_;
  service_key<T> key_;
  actor_ref<T> ref_;
};

}  // namespace muster::cluster
