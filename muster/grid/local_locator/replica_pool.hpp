#pragma once

#include <Ice/Ice.h>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>
#include "muster/base/instant.hpp"
#include "muster/grid/daemon/http/loop_inbox.hpp"
#include "muster/grid/local_locator/ice_port.hpp"

namespace muster::grid::local_locator {

/// Passes requests to the first replica that answers. Only the thread that runs the context may call it.
///
/// An answer may be slow because a server is starting, so the pool detects failures with pings. It pings a replica
/// while a request waits for it. If the replica misses a ping, its requests also go to the next replica, and the first
/// answer counts.
class replica_pool {
 public:
  using locator_list = std::vector<std::shared_ptr<Ice::LocatorPrx>>;
  struct ports {
    /// The locators of the replicas with which the node has sessions, the best first.
    std::function<locator_list()> replicas;
    std::function<void(const call_pointer&, const ice_answer&)> on_answer;
    /// Called for a request when no replica answers. If the request is still unanswered a few seconds later, it is
    /// called again with `is_last` set, and must then answer the request.
    std::function<void(const call_pointer&, bool is_last)> on_alone;
  };

  replica_pool(boost::asio::io_context& context, std::shared_ptr<daemon::loop_inbox> inbox, ports dependencies);

  /// Forwards a request to a replica. Its target must be `Locator`, `Query` or `LocatorRegistry`. `LocatorRegistry` is
  /// never called over TLS, because the caller would then act with the node's certificate.
  void pass_on(const call_pointer& call);

 private:
  struct replica {
    std::shared_ptr<Ice::LocatorPrx> locator;
    std::shared_ptr<Ice::ObjectPrx> query;
    instant heard_at{};
    instant pinged_at{instant_never};  ///< when the pending ping was sent, if there is one
    instant silent_since{instant_never};
  };
  using replica_pointer = std::shared_ptr<replica>;
  struct job {
    call_pointer call;
    std::set<replica_pointer> awaited{};
    std::set<replica_pointer> refusers{};  ///< the replicas that have rejected the request
    ice_answer refusal{};
    instant sent_at{};
    instant gives_up_at{instant_never};
  };
  using job_pointer = std::shared_ptr<job>;

  void refresh_replicas(instant now);
  void tick();
  /// Sends the request to the next replica, or gives up, when that is due. Returns false if the job is finished.
  [[nodiscard]] bool advance(const job_pointer& open, instant now);
  [[nodiscard]] bool is_alone(instant now) const;
  void send(const job_pointer& open, const replica_pointer& target);
  void handle_failure(const job_pointer& open, const replica_pointer& target, const std::exception_ptr& failure);
  void ping(const replica_pointer& target, instant now);

  const std::shared_ptr<daemon::loop_inbox> inbox_;
  const ports ports_;
  const instant started_at_;
  std::vector<replica_pointer> replicas_;
  instant refreshed_at_{};
  std::vector<job_pointer> jobs_;
  boost::asio::steady_timer timer_;
  bool is_ticking_{false};
};

}  // namespace muster::grid::local_locator
