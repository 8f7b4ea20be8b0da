#pragma once

#include <memory>
#include <utility>

#include "muster/receptionist/early_messages.hpp"
#include "muster/receptionist/receptionist.hpp"
#include "muster/receptionist/router.hpp"

namespace muster {

/// Distributes messages among the reachable actors that are currently registered under a key. If there is none, a
/// message becomes a dead letter addressed to the receptionist. The base class `router` has `tell`, `ask` and
/// `broadcast`.
///
///     muster::group_router<job> workers{receptionist, worker_key};                     // round robin
///     muster::group_router<job> by_user{receptionist, worker_key,
///         muster::group_router<job>::by_hash([](const job& j) { return std::string_view{j.user}; })};
///     workers.tell(job{...});
template <typename T>
class group_router : public router<T, group_router<T>> {
  using base = router<T, group_router<T>>;

 public:
  group_router(receptionist::handle services, service_key<T> key, typename base::choice strategy = base::round_robin())
      : base{std::move(strategy), receptionist::shared_turn_counter(services.kernel(), key.hash())},
        receptionist_{std::move(services)},
        key_{std::move(key)} {}
  /// Internal: used by `service_host::service`. If `is_service` is true, `tell` buffers messages for up to 5 s until
  /// the key's first actor is known.
  group_router(receptionist::handle services, service_key<T> key, typename base::choice strategy, bool is_service)
      : group_router{std::move(services), std::move(key), std::move(strategy)} {
    is_service_ = is_service;
  }

  /// Returns the actors that the router currently chooses from.
  [[nodiscard]] ref_list<T> routees() const { return receptionist_.lookup(key_).refs; }
  [[nodiscard]] const service_key<T>& key() const noexcept { return key_; }
  /// Internal: the state of the router's actor system.
  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& kernel() const noexcept {
    return receptionist_.kernel();
  }

 private:
  friend base;
  void publish_unrouted() const { receptionist_.publish_unrouted(actor_kernel::type_of<T>); }
  [[nodiscard]] std::unexpected<error> no_actor_error() const { return fail(receptionist_.no_actor_error(key_)); }

  static constexpr bool keeps_early_messages = true;
  [[nodiscard]] receptionist::early_messages& early() const noexcept { return receptionist_.early(); }
  [[nodiscard]] const any_key& early_key() const noexcept { return key_; }
  [[nodiscard]] bool is_syncing() const { return receptionist_.is_syncing(key_); }
  [[nodiscard]] bool awaits_first_routee() const noexcept { return is_service_ && !early().has_had_receiver(key_); }

  receptionist::handle receptionist_;
  service_key<T> key_;
  bool is_service_{false};
};

}  // namespace muster
