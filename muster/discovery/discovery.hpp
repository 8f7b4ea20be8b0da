#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "muster/actor/actor_system.hpp"
#include "muster/base/service_instance.hpp"
#include "muster/receptionist/receptionist.hpp"

/// Lets actors register instances of the grid's services, and follow any service. It works through the agent
/// (muster/client/discovery.hpp) or through replicas that have joined this cluster. See docs/guide/services.md.
namespace muster::discovery {

/// The instances of a service that pass their health checks, sorted by id. It does not matter how they were registered.
struct service_listing {
  static constexpr bool is_subscription_update = true;  ///< makes no dead letter if the subscriber has just stopped

  std::string name;  ///< as given to `subscribe`
  std::vector<service_instance> instances;
};

/// Offers and follows services on behalf of actors. It is a small value that any thread may copy and use. No call
/// blocks.
class handle {
 public:
  explicit handle(any_ref target) : actor_{std::move(target)} {}

  /// Registers `instance` for as long as `owner` lives, and replaces the owner's offer with the same name and id. If
  /// the handle works through replicas, the default address is this node's, and the default id is `NODE:PORT`. Fails
  /// with `invalid_argument` if `owner` is null or the instance is invalid.
  [[nodiscard]] result<void> try_offer(const any_ref& owner, service_instance instance) const;
  /// Like `try_offer`, but throws `refused`.
  void offer(const any_ref& owner, service_instance instance) const;
  /// Removes the owner's offers for a service while the owner is still running.
  void withdraw(const any_ref& owner, std::string_view name) const;

  /// Sends a listing as soon as the agent or a replica answers, and after each change, until `subscriber` stops. A slow
  /// subscriber gets only the newest listing. While no agent or replica is reachable, the last listing stays in effect.
  /// Throws `refused` for a bad name.
  void subscribe(std::string_view name, const actor_ref<service_listing>& subscriber) const;
  /// Subscribes to a service, as `subscribe` does. If the service starts on demand and has no passing instance, the
  /// grid also starts one, and tries again until a listing has an instance. It does not keep the service running
  /// afterwards.
  void wake(std::string_view name, const actor_ref<service_listing>& subscriber) const;
  void unsubscribe(std::string_view name, const any_ref& subscriber) const;

 private:
  any_ref actor_;
};

/// Returns a handle that works through the replicas in this cluster. A second call returns the same one. Throws
/// `refused` if the system is stopping.
handle start(actor_system& system, const receptionist::handle& keys);

}  // namespace muster::discovery
