#pragma once

#include <exception>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <IceGrid/Registry.h>

#include "muster/base/instant.hpp"
#include "muster/grid/ice/peers/peer_request.hpp"

namespace muster::grid::ice {

/// One search for the `Registry` object at which a client logs in. It asks the replica behind the client's locator, and
/// then each other replica that this locator's endpoints or that replica name. So one replica that hangs, or whose view
/// of the grid is stale, cannot end the search. All calls block.
class registry_search {
 public:
  /// The name that stands for the registry of whichever replica is being asked.
  static constexpr const char* own_registry = "";

  struct options {
    std::shared_ptr<Ice::LocatorPrx> locator;
    std::vector<std::string> names;  ///< the acceptable objects, such as `Registry`, in order of preference
    duration step_timeout;           ///< the longest wait for one connection or call
    instant deadline{instant_never};
    bool is_collocated{false};  ///< the replica runs in the client's own communicator
  };
  /// Tries to log in at `registry`, which was found under `name`. Returns true to end the search. It may throw.
  using visitor = std::function<bool(const std::shared_ptr<Ice::ObjectPrx>& registry, const std::string& name)>;

  explicit registry_search(options settings) : options_{std::move(settings)}, known_{options_.locator} {}

  /// Offers each replica at most once. Ice's local exceptions make the search continue; all others propagate.
  void run(const visitor& log_in);

  /// The locator that has answered last, or null if none has.
  [[nodiscard]] const std::shared_ptr<IceGrid::LocatorPrx>& locator() const { return locator_; }
  /// Why the last connection or call has failed. Null if the locators have named no acceptable replica.
  [[nodiscard]] const std::exception_ptr& failure() const { return failure_; }
  /// Whether a search with a longer timeout might succeed.
  [[nodiscard]] bool has_timed_out() const { return has_timed_out_; }

 private:
  [[nodiscard]] std::chrono::milliseconds timeout() const;
  bool attempt(const std::function<bool()>& step);
  bool ask_locator(const peer_request& request);
  bool ask_another_locator();
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> find(const std::string& name);
  [[nodiscard]] std::shared_ptr<Ice::ObjectPrx> connect(const std::shared_ptr<Ice::ObjectPrx>& registry) const;

  const options options_;
  std::shared_ptr<Ice::ObjectPrx> known_;  ///< the locator, with the endpoints of all replicas that are known so far
  std::shared_ptr<IceGrid::LocatorPrx> locator_;
  std::shared_ptr<Ice::ObjectPrx> own_;  ///< the registry of the replica behind `locator_`
  // Replicas are identified by their published endpoints.
  std::set<std::string> asked_;
  std::set<std::string> offered_;
  std::exception_ptr failure_;
  bool has_timed_out_{false};
};

}  // namespace muster::grid::ice
