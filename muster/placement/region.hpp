#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>

#include "muster/cluster/node.hpp"
#include "muster/message/inbound.hpp"
#include "muster/message/required.hpp"
#include "muster/placement/actor_factory.hpp"
#include "muster/placement/setup.hpp"

namespace muster::placement {

/// Asks a `region` (see below) to run singleton or entity actors on this node.
struct host_request {
  actor_factory factory;
  std::function<void(const any_ref&)> on_singleton_start{};
};

/// Each cluster node has one *region* for each singleton (singleton.hpp) and for each kind of entities (entities.hpp).
/// The region routes their messages, and runs those of their actors that are placed on this node. This class is an
/// untyped handle to a region. The region lives as long as the actor system. Any thread may use the handle. Errors are
/// thrown as `refused`.
class region {
 public:
  /// `kind` is `layout::singleton` or `layout::entities`.
  region(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, layout kind, std::string_view name,
         placement_options options, key_target::accepted_types types);

  /// Returns the constructor's `types` argument for refs that accept T or, if T is a variant, any of its alternatives.
  /// Also registers the decoders for those types.
  template <typename T>
  [[nodiscard]] static key_target::accepted_types acceptors_for() noexcept {
    message::require_sendable<T>();
    message::make_decodable<T>();
    return {&actor_kernel::select_acceptor_with_calls<T, key_target>,
            &key_target::find_type<actor_kernel::with_calls<T>>};
  }

  void host(host_request request) const;

  template <typename T>
  [[nodiscard]] actor_ref<T> ref(std::string_view key) const {
    return actor_kernel::refs::typed<T>(target_of(key), &key_target::accept<T>);
  }
  /// Like `ref<T>(key).tell`, but avoids creating the ref if the message can go to another node immediately.
  template <typename T>
  void tell(std::string_view key, T content) const {
    if constexpr (actor_kernel::is_variant<T>) {
      std::visit([&](auto& alternative) { tell(key, std::move(alternative)); }, content);
    } else if (typed_message<T> item{std::move(content)}; !try_send_away(key, item)) {
      ref<T>(key).tell(item.take());
    }
  }
  [[nodiscard]] std::optional<actor_node> node_of(std::string_view key) const;
  [[nodiscard]] std::size_t actor_count() const;

 private:
  [[nodiscard]] actor_kernel::ref_target_ptr target_of(std::string_view key) const;
  [[nodiscard]] bool try_send_away(std::string_view key, erased_message& item) const;

  std::shared_ptr<dispatcher> dispatcher_;
  actor_ref<host_request> actor_;  // null on a guest
  std::shared_ptr<std::atomic<bool>> was_host_called_;
};

}  // namespace muster::placement
