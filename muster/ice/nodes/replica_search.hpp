#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <Ice/Ice.h>

#include "muster/base/event.hpp"
#include "muster/catalog/encoded_proxy.hpp"

namespace muster::ice {

/// Finds the internal endpoints of replicas for a node. It asks each endpoint of the default locator separately, so a
/// stopped replica does not hide the others. It also asks the locators of all replicas that it has heard of. So it can
/// find a replica that `Ice.Default.Locator` does not list, even while all listed replicas are down. Any thread may
/// call it. It must outlive the communicator.
class replica_search {
 public:
  using found_handler = std::function<void(catalog::encoded_proxy internal)>;

  replica_search(const std::shared_ptr<Ice::LocatorPrx>& locator, std::string instance_name, event_log& log,
                 found_handler on_found);

  /// Also asks the endpoints of this locator from now on.
  void add(const std::shared_ptr<Ice::ObjectPrx>& locator);
  /// Asks each locator that has no request pending. Does not wait for the answers.
  void ask();

 private:
  struct source {
    std::shared_ptr<Ice::LocatorPrx> locator;
    bool has_pending_request{false};
    std::string logged_failure{};
  };

  void ask(const std::string& endpoint, const std::shared_ptr<Ice::LocatorPrx>& locator);
  void finish_request(const std::string& endpoint, const std::string& failure);
  [[nodiscard]] std::string describe_failure(const std::exception_ptr& failure) const;

  const std::string instance_name_;
  event_log& log_;
  const found_handler on_found_;
  bool requires_tls_{false};  ///< all configured endpoints use TLS, so reported ones must, too

  std::mutex mutex_;
  std::map<std::string, source> sources_;  ///< by endpoint
};

}  // namespace muster::ice
