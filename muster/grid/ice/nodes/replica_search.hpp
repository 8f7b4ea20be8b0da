#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/node/ready.hpp"

namespace muster::grid::ice {

/// Finds the replicas' internal endpoints, to which a grid node connects. The search asks each address of the default
/// locator separately, so a stopped replica does not hide the others. It also remembers the locators of all replicas
/// that it hears of. So it can find a replica that `Ice.Default.Locator` does not list, even after all listed replicas
/// have gone down. Any thread may call this object. It must outlive the communicator.
class replica_search {
 public:
  using found_handler = std::function<void(catalog::encoded_proxy internal_proxy, node::found_by origin)>;

  replica_search(const std::shared_ptr<Ice::LocatorPrx>& locator, std::string instance_name, event_log& log,
                 found_handler on_found);

  /// Adds the endpoints of `locator` to those that `ask` contacts.
  void add(const std::shared_ptr<Ice::ObjectPrx>& locator, node::found_by origin);
  /// Adds the locator of the replica in this process, which needs no connection.
  void add_collocated(const std::shared_ptr<Ice::ObjectPrx>& locator);
  /// Asks each known locator address for its replica's internal endpoints, unless a request to that address is pending.
  /// Does not wait. `node::ready` explains `connected_replicas`, and the arguments of the next two functions.
  void ask(const std::set<std::string>& connected_replicas);
  void forget(const std::set<std::string>& foreign_replicas);
  /// Also learns the locators of the connected members, in case no locator that could name them answers.
  void forget_all_but(const std::vector<node::protocol::member>& members);
  /// Makes the search query each new locator immediately, so that `locator_of` can return that locator. Call this
  /// before `ask`.
  void ask_all_locators() noexcept { asks_all_ = true; }
  /// Returns the locator of a replica, or null if none is known. `replica` is the text of the replica's internal
  /// endpoints.
  [[nodiscard]] std::shared_ptr<Ice::LocatorPrx> locator_of(const std::string& replica);
  /// Why the last request to each address has failed.
  [[nodiscard]] std::map<std::string, std::string> failures();

 private:
  struct known_address {
    std::shared_ptr<Ice::LocatorPrx> locator{};  ///< the proxy that `locator_of` returns
    bool is_exact{true};                         ///< true if `locator` can connect to no other address
    std::string replica{};  ///< The internal endpoints of the replica that answered the last request to this address.
    std::string last_replica{};             ///< the replica that last answered here; kept after a failure
    std::set<std::string> replica_hosts{};  ///< the hosts of the endpoints in `replica`
    bool has_pending_request{false};
    std::string logged_failure{};
  };
  struct known_locator {
    std::shared_ptr<Ice::ObjectPrx> locator;
    node::found_by origin{};
    peer_address listed{};  ///< the unresolved address; it has no endpoint if the locator is in this process
    bool is_resolving{false};
    /// The resolved addresses, keyed by their text; empty until the first search.
    std::map<std::string, known_address> addresses{};
  };

  void resolve(const std::string& endpoint, known_locator& entry) MUSTER_REQUIRES(mutex_);
  void ask_at(const std::string& endpoint, known_locator& entry, const std::vector<peer_address>& found)
      MUSTER_REQUIRES(mutex_);
  void handle_answer(const std::string& endpoint, node::found_by origin, const peer_contact& peer);
  void handle_failure(const std::string& endpoint, const failed_attempt& attempt);
  void ask_for_locators(const std::shared_ptr<Ice::ObjectPrx>& locator);
  /// Marks the request to `address` as finished, and returns the address's entry, or null if the entry has been removed
  /// meanwhile.
  [[nodiscard]] known_address* finish_request(const std::string& endpoint, const peer_address& address)
      MUSTER_REQUIRES(mutex_);
  /// Whether `address` belongs to a replica that answers at a different address.
  [[nodiscard]] bool is_alias(const peer_address& address) const MUSTER_REQUIRES(mutex_);
  [[nodiscard]] std::string describe_failure(const failed_attempt& attempt) const;

  const Ice::CommunicatorPtr communicator_;
  const std::shared_ptr<peer_connector> connector_;
  const std::string instance_name_;
  event_log& log_;
  const found_handler on_found_;
  bool requires_tls_{false};  ///< the default locator uses only TLS, so `add` ignores endpoints without TLS
  bool asks_all_{false};

  checked_mutex mutex_;
  /// Keyed by the text of the locator's endpoint.
  std::map<std::string, known_locator> locators_ MUSTER_GUARDED_BY(mutex_);
  std::set<std::string> connected_replicas_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::grid::ice
