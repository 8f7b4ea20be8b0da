#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/grid/node/ready.hpp"

namespace muster::ice {

/// Finds the replicas' internal endpoints, to which a grid node connects. The search asks each endpoint of the default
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
  /// Asks each locator for its replica's endpoints, unless that locator has a request pending. Does not wait. See
  /// `grid_node::ready` for the arguments of this function and the next.
  void ask(const std::set<std::string>& connected_replicas);
  void forget(const std::set<std::string>& strangers);
  /// Call it before `ask`: each locator that the search hears of is then asked at once, so that `locator_of` knows it.
  void ask_all_locators() noexcept { asks_all_ = true; }
  /// `replica` is the text of its internal endpoints. Null if no locator has named that replica.
  [[nodiscard]] std::shared_ptr<Ice::LocatorPrx> locator_of(const std::string& replica);
  /// Why the last request to each locator has failed, by its endpoint.
  [[nodiscard]] std::map<std::string, std::string> failures();

 private:
  struct known_locator {
    std::shared_ptr<Ice::LocatorPrx> locator;
    grid_node::found_by origin{};
    std::string replica{};       ///< the internal endpoints that it has named last
    std::string last_replica{};  ///< likewise, but a failure does not clear it
    bool is_new{true};
    bool has_pending_request{false};
    std::string logged_failure{};
  };

  void ask(const std::string& endpoint, const known_locator& entry, const std::set<std::string>& connected_replicas);
  void ask_new_locators();
  void ask_for_locators(Ice::LocatorPrx& locator);
  void finish_request(const std::string& endpoint, const std::string& replica, const std::string& failure);
  [[nodiscard]] std::string describe_failure(const std::exception_ptr& failure) const;

  const std::string instance_name_;
  event_log& log_;
  const found_handler on_found_;
  bool requires_tls_{false};  ///< the default locator uses only TLS, so `add` ignores endpoints without TLS
  bool asks_all_{false};

  std::mutex mutex_;
  std::map<std::string, known_locator> locators_;  ///< by endpoint
};

}  // namespace muster::ice
