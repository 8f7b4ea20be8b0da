#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "muster/placement/region.hpp"
#include "muster/receptionist/service_host.hpp"

namespace muster {

/// Runs one actor, an *entity*, for each key, on some node of the cluster. An entity starts at its first message and
/// stops when it is idle. In a partition, entities run only on the side with a majority of the nodes that have called
/// `host`, unless the cluster option `keep_majority` or an arbiter decides instead.
///
///     const muster::entities<cart_message> carts{node, "cart"};   // on each node that uses or runs carts
///     carts.host<cart>(database);                                 // on each node that runs carts
///     carts.tell("4711", add_item{"tea"});
///
/// This is a small handle: copy it, and use it on any thread. Destroying the handle does not stop any actor. See
/// docs/guide/singletons.md.
template <typename T>
class entities {
 public:
  /// Throws `refused` for an invalid name or option, or if the system has entities of this name already.
  entities(const service_host& node, std::string_view name, const placement_options& options = {})
      : entities{node.system(), node.cluster(), name, options} {}
  /// The same, for a program that has called `cluster::join` itself.
  entities(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, std::string_view name,
           const placement_options& options = {})
      : region_{system, cluster_node, placement::layout::entities,
                name,   options,      placement::region::acceptors_for<T>()} {}

  /// Lets this node run entities. The keys are spread over all nodes that call this. Each entity is constructed as
  /// `A(key, args...)`, where `key` is a `std::string` and `args` are copies. A second call throws `refused`.
  template <actor_class A, typename... Args>
  void host(Args&&... args) const {
    constexpr bool takes_key = actor_kernel::made_from<A, const std::string&, const std::decay_t<Args>&...>;
    static_assert(takes_key || std::is_abstract_v<A>,
                  "an entity's constructor must take its key, a std::string, and then the arguments passed to host()");
    static_assert(!std::is_abstract_v<A>,
                  "an entity's class must override receive and all other pure virtual functions");
    if constexpr (takes_key) {
      auto arguments = actor_kernel::store_arguments<A, const std::string&>(std::forward<Args>(args)...);
      region_.host({placement::make_factory<T, A>([stored = std::move(arguments)](const std::string& key) {
        return std::apply([&](auto&... each) { return actor_kernel::make_from_stored<A>(key, each...); }, stored);
      })});
    }
  }

  /// A ref that reaches the key's entity wherever it runs, for `tell`, `try_tell` and `ask`. A watcher of this ref
  /// never gets `terminated`. Throws `refused` unless the key has 1 to 255 bytes.
  [[nodiscard]] actor_ref<T> ref(std::string_view key) const { return region_.ref<T>(key); }
  void tell(std::string_view key, T content) const { region_.tell(key, std::move(content)); }

  /// The node that currently gets the messages for this key, or nullopt if there is none. In that case messages wait.
  [[nodiscard]] std::optional<actor_node> node_of(std::string_view key) const { return region_.node_of(key); }
  /// The number of entities that run on this node.
  [[nodiscard]] std::size_t local_count() const { return region_.actor_count(); }

 private:
  placement::region region_;
};

}  // namespace muster
