#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/grid/ice/peers/peer_connector.hpp"
#include "muster/grid/node/ready.hpp"

namespace muster::ice {

/// Finds the replicas' internal endpoints, to which a grid node connects. The search asks each address of the default
/// locator separately, so a stopped replica does not hide the others. It also remembers the locators of all replicas
/// that it hears of. So it can find a replica that `Ice.Default.Locator` does not list, even after all listed replicas
/// have gone down. Any thread may call this object. It must outlive the communicator.
class replica_search {
 public:
  using found_handler = std::function<void(catalog::encoded_proxy internal_proxy, grid_node::found_by origin)>;

  replica_search(const std::shared_ptr<Ice::LocatorPrx>& locator, std::string instance_name, event_log& log,
                 found_handler on_found);

  /// Adds the endpoints of `locator` to those that `ask` contacts.
  void add(const std::shared_ptr<Ice::ObjectPrx>& locator, grid_node::found_by origin);
  /// Adds the locator of the replica in this process, which needs no connection.
  void add_collocated(const std::shared_ptr<Ice::ObjectPrx>& locator);
  /// Asks each address for its replica's endpoints, unless a request is pending there. Does not wait. See
  /// `grid_node::ready` for the arguments of this function and the next two.
  void ask(const std::set<std::string>& connected_replicas);
  void forget(const std::set<std::string>& strangers);
  void forget_all_but(const std::vector<node_protocol::member>& members);
  /// Makes the search query each new locator as soon as it learns of it, so that `locator_of` knows it. Call it before
  /// `ask`.
  void ask_all_locators() noexcept { asks_all_ = true; }
  /// Returns the locator of a replica, or null if none is known. `replica` is the text of the replica's internal
  /// endpoints.
  [[nodiscard]] std::shared_ptr<Ice::LocatorPrx> locator_of(const std::string& replica);
  /// Why the last request to each address has failed.
  [[nodiscard]] std::map<std::string, std::string> failures();

 private:
  struct known_address {
    std::shared_ptr<Ice::LocatorPrx> locator{};  ///< for `locator_of`
    bool is_exact{true};                         ///< `locator` leads only to this address
    std::string replica{};                       ///< the internal endpoints in this address's last answer
    std::string last_replica{};                  ///< like `replica`, but kept after a failure
    std::set<std::string> replica_hosts{};       ///< the hosts in `replica`
    bool has_pending_request{false};
    std::string logged_failure{};
  };
  struct known_locator {
    std::shared_ptr<Ice::ObjectPrx> locator;
    grid_node::found_by origin{};
    peer_address listed{};  ///< has no endpoint if the locator is an object in this process
    bool is_resolving{false};
    std::map<std::string, known_address> addresses{};  ///< by their text; empty until the first search
  };

  /// The caller of these two functions must hold `mutex_`.
  void resolve(const std::string& endpoint, known_locator& entry);
  void ask_at(const std::string& endpoint, known_locator& entry, const std::vector<peer_address>& found);
  void handle_answer(const std::string& endpoint, grid_node::found_by origin, const peer_contact& peer);
  void handle_failure(const std::string& endpoint, const failed_attempt& attempt);
  void ask_for_locators(const std::shared_ptr<Ice::ObjectPrx>& locator);
  /// The caller of these two functions must hold `mutex_`. `finish_request` returns null if the address has been
  /// forgotten meanwhile.
  [[nodiscard]] known_address* finish_request(const std::string& endpoint, const peer_address& address);
  /// Whether the address belongs to a replica that answers at another one.
  [[nodiscard]] bool is_alias(const peer_address& address) const;
  [[nodiscard]] std::string describe_failure(const failed_attempt& attempt) const;

  const std::shared_ptr<peer_connector> connector_;
  const std::string instance_name_;
  event_log& log_;
  const found_handler on_found_;
  bool requires_tls_{false};  ///< the default locator uses only TLS, so `add` ignores endpoints without TLS
  bool asks_all_{false};

  std::mutex mutex_;
  std::map<std::string, known_locator> locators_;  ///< by endpoint
  std::set<std::string> connected_replicas_;
};

}  // namespace muster::ice
