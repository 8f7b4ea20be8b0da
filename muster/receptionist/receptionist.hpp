#pragma once

#include <cstddef>
#include <functional>
#include <future>  // tidy: allow, because threads outside the actors wait for these answers
#include <memory>
#include <utility>

#include "muster/actor/actor_system.hpp"
#include "muster/receptionist/any_listing.hpp"
#include "muster/receptionist/listing.hpp"
#include "muster/receptionist/messages.hpp"
#include "muster/receptionist/options.hpp"

namespace muster::cluster {
class node;
}  // namespace muster::cluster

namespace muster::receptionist {

class registration_store;
class early_messages;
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
  /// call sends no message, except that a guest's first lookup of a key subscribes to that key at the gateway. Any
  /// thread may call it, and it never blocks. Once a `register_` has been answered with `registered`, the listing
  /// includes the registered actor.
  template <typename T>
  [[nodiscard]] listing<T> lookup(const service_key<T>& key) const {
    const auto [rows, is_complete] = rows_of(key);
    return listing<T>{key, rows, is_complete};
  }
  /// Like the typed `lookup`, but lists the key's actors of every message type.
  [[nodiscard]] any_listing lookup(const any_key& key) const;

  /// Returns a future for the key's listing, which is ready once the listing `is_complete`. The future holds an error
  /// with the reason if `timeout` passes first, or if the node has left or lacks a majority. An actor must not wait for
  /// a future, and should ask with `find::when_complete` instead.
  template <typename T>
  [[nodiscard]] std::future<result<listing<T>>> find_complete(const service_key<T>& key,
                                                              any_duration timeout = default_ask_timeout) const {
    const auto answer = std::make_shared<std::promise<result<listing<T>>>>();
    auto future = answer->get_future();
    find_complete(key, timeout, [answer](const result<any_listing>& found) {
      answer->set_value(found ? result<listing<T>>{found->template as<T>()} : fail(found.error()));
    });
    return future;
  }
  [[nodiscard]] std::future<result<any_listing>> find_complete(const any_key& key,
                                                               any_duration timeout = default_ask_timeout) const;

  /// For routers: records a dead letter for a message that had no recipient.
  void publish_unrouted(const actor_kernel::message_type& type) const;
  /// For routers: true while this node is still fetching the key's registrations from the cluster. Meanwhile, routers
  /// buffer their messages in `early()`.
  [[nodiscard]] bool is_syncing(const any_key& key) const;
  [[nodiscard]] bool is_complete(const any_key& key) const;
  [[nodiscard]] early_messages& early() const noexcept;
  /// For routers: the error to return when no reachable actor is registered under the key.
  [[nodiscard]] error no_actor_error(const any_key& key) const;
  /// The internal state of the receptionist's actor system. The publish/subscribe topics of `muster/routing` use it.
  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& kernel() const noexcept;

  /// True if the node is a guest: it uses a cluster without being a member, and cannot register actors.
  [[nodiscard]] bool is_guest() const noexcept;
  [[nodiscard]] receptionist::counters counters() const;
  [[nodiscard]] const receptionist::settings& settings() const noexcept;

  friend bool operator==(const handle& a, const handle& b) { return a.ref_ == b.ref_; }

 private:
  /// Returns the key's snapshot, and whether that snapshot is complete.
  [[nodiscard]] std::pair<snapshot_ptr, bool> rows_of(const any_key& key) const;
  void find_complete(const any_key& key, duration timeout,
                     std::function<void(const result<any_listing>&)> on_done) const;

  std::shared_ptr<shared_state> shared_;
  actor_ref<request> ref_;
};

/// Starts the system's receptionist at /system/cluster/receptionist. If `cluster_node` is null, the receptionist serves
/// only this actor system. If the receptionist is already running, the call returns its handle and does not change its
/// options; it logs `receptionist_options_ignored` if they differ. Any thread may call this function.
///
/// If `requested` sets a gossip interval, `cluster_node` adopts that interval. The errors are:
/// - `invalid_argument`: an option is invalid.
/// - `conflict`: `cluster_node` is not null, but the running receptionist has another node or none.
/// - `conflict`: `cluster_node` was configured with a different gossip interval.
/// - `unavailable`: the system is stopping.
[[nodiscard]] result<handle> try_start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node,
                                       const options& requested = {});
/// This overload keeps the registrations in a custom `registration_store`, for example a fake cluster in a test.
[[nodiscard]] result<handle> try_start(actor_system& system, std::shared_ptr<registration_store> registrations,
                                       const options& requested = {});
[[nodiscard]] result<handle> try_start(actor_system& system, std::nullptr_t, const options& requested = {});

/// The `start` functions are like `try_start`, but throw `muster::refused` instead of returning an error.
handle start(actor_system& system, const std::shared_ptr<cluster::node>& cluster_node, const options& requested = {});
handle start(actor_system& system, std::shared_ptr<registration_store> registrations, const options& requested = {});
handle start(actor_system& system, std::nullptr_t, const options& requested = {});

/// Internal: returns the system's receptionist, and throws `refused` if none is running.
[[nodiscard]] handle running_in(const actor_system& system);

}  // namespace muster::receptionist

template <typename M>
muster::receptionist::handle muster::actor_context<M>::receptionist() const {
  return muster::receptionist::running_in(system());
}
