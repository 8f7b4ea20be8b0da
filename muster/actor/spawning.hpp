#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/kernel/cell.hpp"
#include "muster/actor/spawn_options.hpp"
#include "muster/base/result.hpp"

namespace muster {

template <typename M>
class actor;
template <typename M>
class actor_context;

namespace actor_kernel {

/// The position of a new actor in the tree of actors.
struct spawn_location {
  std::shared_ptr<kernel_state> kernel;  ///< the state of the actor system
  boost::intrusive_ptr<cell> parent{};   ///< null for a top-level actor
  cell::level tree_level{cell::level::user};
  /// The prefix of a top-level actor's generated name: "orders" in "/user/orders$6".
  std::string_view name_stem{};
};

/// Creates an actor's *instance*, the object of the user's actor class: once at the start, and again at each restart.
template <typename M>
class instance_factory {
 public:
  instance_factory() = default;
  instance_factory(const instance_factory&) = delete;
  instance_factory& operator=(const instance_factory&) = delete;
  virtual ~instance_factory() = default;
  [[nodiscard]] virtual std::unique_ptr<actor<M>> make() = 0;
  /// False if the constructor arguments cannot be copied, and so are moved into the first instance.
  [[nodiscard]] virtual bool can_restart() const noexcept = 0;
};

/// Creates and starts an actor. Fails with `invalid_argument` for an invalid name or option, `already_exists` if a
/// sibling has the name, `unavailable` if the system or the parent is stopping, or `limit_exceeded` if the thread for
/// `actor_threads::own` cannot be started.
template <typename M>
[[nodiscard]] result<actor_ref<M>> spawn_at(const spawn_location& location, const spawn_options& options,
                                            std::string_view actor_type, std::unique_ptr<instance_factory<M>> factory);

/// The `spawn` functions of `actor_system` (top-level actors) and `actor_context` (children).
///
/// - `spawn<api_actor>("api", args...)` constructs an instance from copies of the arguments, when the actor first runs
///   and at each restart. The copies live as long as the instance, so it may keep references to them. Text is
///   copied too: a `char` array, a C string, or the characters of a `std::string_view`.
/// - `spawn<message>("name", function)` calls `function(self, message)` or `function(message)` for each message. `self`
///   is the `actor_context`. A restart begins with a fresh copy of the function. The function answers a request by
///   returning the reply, or an `awaitable` of it.
/// - On failure, `spawn` throws `refused` and `try_spawn` returns an error.
/// - Both accept `spawn_options` instead of the name.
template <typename Derived>
class spawning {
 public:
  template <typename T, typename... Args>
  auto spawn(const spawn_options& options, Args&&... args) {
    return value_of(try_spawn<T>(options, std::forward<Args>(args)...));
  }
  template <typename T, typename... Args>
  auto spawn(std::string_view name, Args&&... args) {
    return spawn<T>(spawn_options{.name = std::string{name}}, std::forward<Args>(args)...);
  }
  template <typename T, typename... Args>
  [[nodiscard]] auto try_spawn(const spawn_options& options, Args&&... args) {
    return start<T>(static_cast<const Derived&>(*this).here(), options, std::forward<Args>(args)...);
  }
  template <typename T, typename... Args>
  [[nodiscard]] auto try_spawn(std::string_view name, Args&&... args) {
    return try_spawn<T>(spawn_options{.name = std::string{name}}, std::forward<Args>(args)...);
  }

 protected:
  spawning() = default;
  ~spawning() = default;

  // Defined in typed_cell.hpp. The callers get `location` from `Derived::here()`.
  template <typename T, typename... Args>
  [[nodiscard]] static auto start(const spawn_location& location, const spawn_options& options, Args&&... args);

  template <typename M>
  static actor_ref<M> value_of(result<actor_ref<M>> spawned) {
    if (!spawned) throw refused{std::move(spawned).error()};
    return *std::move(spawned);
  }
};

}  // namespace actor_kernel
}  // namespace muster
