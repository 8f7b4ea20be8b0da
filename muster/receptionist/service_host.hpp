#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string_view>
#include <type_traits>
#include <utility>

#include "muster/actor/actor_system.hpp"
#include "muster/receptionist/group_router.hpp"

namespace muster {

struct service_options {
  bool prefers_local{false};  ///< use the actors of other nodes only while this node has none
};

namespace receptionist {

/// Internal: implements `service_host::service` and `actor_context::service`.
template <typename T>
[[nodiscard]] group_router<T> service_router(handle services, const service_key<T>& key, service_options options) {
  auto in_turn = group_router<T>::in_turn(shared_turn_counter(services.kernel(), key.hash()));
  if (options.prefers_local) in_turn = group_router<T>::prefer_local(std::move(in_turn));
  return {std::move(services), key, std::move(in_turn), /*is_service=*/true};
}

}  // namespace receptionist

/// Lets a program offer services under keys, and call services. It is a thin layer over an actor system and its
/// receptionist. A program uses the subclass `muster::node`; a test creates a `service_host` for each simulated node.
/// Any thread may use it, and copies are cheap.
class service_host {
 public:
  /// Starts the receptionist unless it runs already. `cluster_node` may be null. The system must outlive all copies.
  service_host(actor_system& system, std::shared_ptr<muster::cluster::node> cluster_node);

  /// Spawns an actor that runs `handler`, and registers it under `key` until it stops. The handler takes
  /// `(self, message)` or `(message)`, and its return value is the answer to a request. By default, the actor's name
  /// begins with the key. Throws `refused` if the node is a guest or the actor cannot be spawned.
  ///
  /// If the handler throws, the actor restarts with a fresh copy of the handler, or stops if the handler cannot be
  /// copied. After a restart, the other coroutines that the old handler started keep running.
  template <typename T, typename Handler>
  actor_ref<T> offer(const service_key<T>& key, Handler handler) const {
    return offer(key, spawn_options{}, std::move(handler));
  }
  /// Like the `offer` above, with spawn options such as `{.coroutines_max = 100}`. Exceptions are handled in the same
  /// way, unless the options set `on_failure`.
  template <typename T, typename Handler>
  actor_ref<T> offer(const service_key<T>& key, const spawn_options& options, Handler handler) const {
    check_may_offer(key);
    using handler_actor = actor_kernel::handler_actor<actor_kernel::with_calls<T>, Handler>;
    auto spawned =
        actor_kernel::spawn_class_at<handler_actor>({.kernel = system_->kernel(), .name_stem = key.id()},
                                                    with_restarts(options, std::is_copy_constructible_v<Handler>),
                                                    actor_kernel::type_of<T>.log_name, std::move(handler));
    if (!spawned) throw refused{std::move(spawned).error()};
    return offer(key, *std::move(spawned));
  }
  /// Registers an existing local actor under `key` until the actor stops. Throws `refused` if the node is a guest.
  template <typename T, typename M>
  actor_ref<T> offer(const service_key<T>& key, actor_ref<M> actor) const {
    static_assert(actor_kernel::accepts_message<M, T>,
                  "the offered actor must accept the message type of the service key");
    check_may_offer(key);
    receptionist_.tell(muster::receptionist::register_{key, actor}.while_alive());
    return actor;
  }

  /// Returns a router with which to `ask`, `tell` or `broadcast`. All routers of one key share one round-robin counter,
  /// whose starting value varies between nodes. Until the key's first actor is known, `tell` buffers messages for up to
  /// 5 s.
  template <typename T>
  [[nodiscard]] group_router<T> service(const service_key<T>& key, service_options options = {}) const {
    return muster::receptionist::service_router(receptionist_, key, options);
  }

  /// Spawns an actor. A shorthand for `system().spawn`.
  template <typename T, typename... Args>
  auto spawn(std::string_view name, Args&&... args) const {
    return system_->spawn<T>(name, std::forward<Args>(args)...);
  }
  /// Spawns an actor with options. `Options` is a template parameter so that `spawn({}, ...)` chooses the other
  /// overload, and is not ambiguous.
  template <typename T, std::same_as<spawn_options> Options = spawn_options, typename... Args>
  auto spawn(const Options& options, Args&&... args) const {
    return system_->spawn<T>(options, std::forward<Args>(args)...);
  }

  /// Adds a step that the shutdown calls before the node leaves, such as draining an HTTP server. Meanwhile the node is
  /// not ready, but its actors and asks work as usual. The step that was added last runs first. The shutdown timeout
  /// begins after the steps, so a step must limit its own waits. If a step throws, the shutdown continues and then
  /// fails.
  ///
  /// The steps run on the thread that calls `node::run`, `finish` or `actor_system::shutdown`. If `begin_shutdown`
  /// comes before these, they run on a thread of the pool. A destructor skips them, because the objects that they use
  /// may already be destroyed.
  void before_leaving(std::function<void()> step) const;
  /// Shuts the node down and waits for that; a batch job calls this instead of `node::run`. Fails like
  /// `actor_system::shutdown`, if the shutdown has dropped work, or if any message has become a dead letter since the
  /// node started.
  [[nodiscard]] result<void> finish() const;

  /// True if the node is a guest: it can call a cluster's services, but is not a member and cannot offer any.
  [[nodiscard]] bool is_guest() const noexcept { return receptionist_.is_guest(); }
  [[nodiscard]] actor_system& system() const noexcept { return *system_; }
  [[nodiscard]] const std::shared_ptr<muster::cluster::node>& cluster() const noexcept { return cluster_; }
  [[nodiscard]] const muster::receptionist::handle& receptionist() const noexcept { return receptionist_; }

 protected:
  void begin_turns_at(std::uint32_t first_turn) const noexcept;

 private:
  void check_may_offer(const any_key& key) const;
  [[nodiscard]] static spawn_options with_restarts(spawn_options options, bool can_restart);

  actor_system* system_;
  std::shared_ptr<muster::cluster::node> cluster_;
  muster::receptionist::handle receptionist_;
};

template <typename M>
template <typename T>
group_router<T> actor_context<M>::service(const service_key<T>& key) const {
  return service(key, {});
}

template <typename M>
template <typename T>
group_router<T> actor_context<M>::service(const service_key<T>& key, service_options options) const {
  return muster::receptionist::service_router(receptionist(), key, options);
}

}  // namespace muster
