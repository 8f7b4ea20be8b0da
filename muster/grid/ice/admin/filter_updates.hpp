#pragma once

#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <Glacier2/Session.h>

#include "muster/base/executor.hpp"
#include "muster/grid/registry/session/router_filter.hpp"

namespace muster::grid::ice {

/// Updates a Glacier2 router's filters for one session, so that the client can reach the objects and servers it has
/// allocated. An update is a round of calls to the router, made one at a time. Changes that arrive during a round go
/// into the next round. Use this object only on `ports::strand`. None of its functions waits for the router.
class filter_updates : public std::enable_shared_from_this<filter_updates> {
 public:
  using update_done = std::function<void(const result<void>&)>;

  struct ports {
    executor& strand;
    /// The router's control object for the session. All calls to the router use this proxy's timeout and locator.
    std::shared_ptr<Glacier2::SessionControlPrx> control;
    std::function<registry::session::filter_entries()> allocated_entries;
    /// Called once, at the first failure. The filters' content is then unknown, so all later updates fail.
    std::function<void(const error&)> on_failed;
  };

  filter_updates(ports dependencies, registry::session::filter_entries permanent_entries)
      : ports_{std::move(dependencies)}, filter_{std::move(permanent_entries)} {}

  /// Calls `done`, which may be empty, once the router's filters match the session's current allocations.
  void update(update_done done);

 private:
  void begin_round();
  void advance();
  void fetch_filter_set_proxy(registry::session::filter_kind kind);
  void send(const registry::session::filter_call& call, const std::shared_ptr<Ice::ObjectPrx>& set);
  [[nodiscard]] std::function<void(std::exception_ptr)> failure_handler();
  void fail_all(const std::string& cause);

  const ports ports_;
  registry::session::router_filter filter_;
  std::map<registry::session::filter_kind, std::shared_ptr<Ice::ObjectPrx>>
      sets_;  ///< proxies for the router's filter sets
  std::vector<registry::session::filter_call>
      calls_;  ///< the unfinished router calls of this update; the first is in progress
  std::vector<update_done> this_round_callbacks_;
  std::vector<update_done> next_round_callbacks_;
  bool is_stale_{false};  ///< `update` was called during the current update, so another must follow
  result<void> status_;
};

}  // namespace muster::grid::ice
