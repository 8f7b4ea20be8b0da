#pragma once

#include <cstddef>
#include <memory>

#include "muster/actor/actor_system.hpp"
#include "muster/receptionist/any_listing.hpp"
#include "muster/receptionist/listing.hpp"
#include "muster/receptionist/messages.hpp"
#include "muster/receptionist/options.hpp"

namespace muster::cluster {
class node;
}  // namespace muster::cluster

namespace muster::receptionist {

class directory;
struct shared_state;

/// A handle to the receptionist of an actor system. It is a small value that any thread may copy and use. It may
/// outlive the system.
class handle {
 public:
  handle(std::shared_ptr<shared_state> state, actor_ref<request> target);

  /// Sends `register_`, `deregister`, `find`, `subscribe` or `unsubscribe`.
  void tell(request content) const;
  /// The receptionist's ref, for `ask` and `watch`.
  [[nodiscard]] actor_ref<request> ref() const { return ref_; }

  /// Returns the actors that were registered under `key` when the receptionist finished its last batch of messages. The
  /// call sends no message. Any thread may call it, and it never blocks. Once a `register_` has been answered with
  /// `registered`, the listing includes the registered actor.
  template <typename T>
  [[nodiscard]] listing<T> lookup(const service_key<T>& key) const {
    return listing<T>{key, rows_of(key)};
  }
  /// Like the typed `lookup`, but lists the key's actors of every message type.
  [[nodiscard]] any_listing lookup(const any_key& key) const;

  /// For routers: records a dead letter for a message that had no recipient.
  void publish_unrouted(const actor_kernel::message_type& type) const;
  /// The internal state of the receptionist's actor system. The publish/subscribe topics of `muster/routing` use it.
  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& kernel() const noexcept;

  [[nodiscard]] receptionist::counters counters() const;
  [[nodiscard]] const receptionist::settings& settings() const noexcept;

  friend bool operator==(const handle& a, const handle& b) { return a.ref_ == b.ref_; }

 private:
  [[nodiscard]] snapshot_ptr rows_of(const any_key& key) const;

  std::shared_ptr<shared_state> shared_;
  actor_ref<request> ref_;
};

/// Starts the system's receptionist at /system/cluster/receptionist. If `cluster_node` is null, the receptionist serves
/// only this actor system. If the receptionist is already running, the call returns its handle and does not change its
/// options. Any thread may call this function.
///
/// If `requested` sets a gossip interval, `cluster_node` adopts that interval. The errors are:
/// - `invalid_argument`: an option is invalid.
/// - `conflict`: `cluster_node` is not null, but the running receptionist has another node or none.
/// - `conflict`: `cluster_node` was configured with a different gossip interval.
/// - `unavailable`: the system is stopping.
[[nodiscard]] result<handle> try_start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node,
                                       const options& requested = {});
/// This overload keeps the registrations in a custom `directory`, for example a fake cluster in a test.
[[nodiscard]] result<handle> try_start(actor_system& system, std::shared_ptr<directory> registrations,
                                       const options& requested = {});
[[nodiscard]] result<handle> try_start(actor_system& system, std::nullptr_t, const options& requested = {});

/// Like `try_start`, but these throw `muster::refused`.
handle start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, const options& requested = {});
handle start(actor_system& system, std::shared_ptr<directory> registrations, const options& requested = {});
handle start(actor_system& system, std::nullptr_t, const options& requested = {});

}  // namespace muster::receptionist
