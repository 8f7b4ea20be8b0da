#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "muster/placement/region.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster::cluster {

/// Runs one actor in the whole cluster, on the oldest node that has called `host`. In a partition, it runs only on the
/// side with a majority of these nodes, unless the option `keep_majority` or an arbiter decides instead. The
/// running actor is registered with the receptionist under the singleton's service key.
///
///     // On each node that uses or runs the actor:
///     const muster::cluster::singleton tickets{node, ticket_key};
///     tickets.host<ticket_office>(database);   // only on the nodes that may run it
///     tickets.tell(ticket_request{reply_to});
///
/// This is a small handle: copy it, and use it on any thread. Destroying the handle does not stop the actor. See
/// docs/guide/singletons.md.
template <typename T>
class singleton {
 public:
  /// Throws `refused` for an invalid option, for a key that is not a valid actor name, or if the node already has a
  /// singleton with this key.
  singleton(const service_host& own_node, const service_key<T>& key, const placement_options& options = {})
      : singleton{own_node.system(), own_node.cluster(), own_node.receptionist(), key, options} {}
  /// The same, for a program that has called `cluster::join` itself.
  singleton(actor_system& system, const std::shared_ptr<node>& cluster_node, receptionist::handle services,
            const service_key<T>& key, const placement_options& options = {})
      : region_{system,   cluster_node, placement::layout::singleton,
                key.id(), options,      placement::region::acceptors_for<T>()},
        services_{std::move(services)},
        key_{key},
        ref_{region_.ref<T>(placement::singleton_key)} {}

  /// Lets the singleton run on this node. At each start it is constructed as `A(args...)`, from copies of the
  /// arguments. A second call throws `refused`.
  template <actor_class A, typename... Args>
  void host(Args&&... args) const {
    auto make = [stored = actor_kernel::store_arguments<A>(std::forward<Args>(args)...)](const std::string&) {
      return std::apply(actor_kernel::make_from_stored<A>, stored);
    };
    auto register_actor = [services = services_, key = key_](const any_ref& new_actor) {
      const auto& target = actor_kernel::refs::target(new_actor);
      const auto typed = actor_kernel::refs::typed<T>(target, actor_kernel::acceptor_of<T>(*target));
      services.tell(receptionist::register_{key, typed}.while_alive());
    };
    region_.host({placement::make_factory<T, A>(std::move(make)), std::move(register_actor)});
  }

  /// A ref that follows the singleton from node to node, for `tell`, `try_tell` and `ask`. Messages wait while the
  /// singleton moves. A watcher of this ref never gets `terminated`.
  [[nodiscard]] const actor_ref<T>& ref() const noexcept { return ref_; }
  void tell(T content) const { ref_.tell(std::move(content)); }

  /// The node that currently gets the singleton's messages, or nullopt if there is none. In that case messages wait.
  [[nodiscard]] std::optional<actor_node> location() const { return region_.node_of(placement::singleton_key); }

 private:
  placement::region region_;
  receptionist::handle services_;
  service_key<T> key_;
  actor_ref<T> ref_;
};

}  // namespace muster::cluster
