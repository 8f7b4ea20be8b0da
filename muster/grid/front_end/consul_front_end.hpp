#pragma once

#include <memory>
#include <set>
#include <utility>
#include <vector>
#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/front_end/consul/query_table.hpp"
#include "muster/grid/front_end/consul/routes.hpp"
#include "muster/grid/front_end/consul_backend.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::front_end {

/// Serves Consul's clients, at a replica or at an agent. It runs on the strand of the front end that owns it.
class consul_front_end {
 public:
  consul_front_end(consul_backend& backend, consul::identity self, os::strand& strand)
      : backend_{backend}, self_{std::move(self)}, strand_{strand} {}

  [[nodiscard]] static api::responder responder_of(const std::shared_ptr<daemon::http_exchange>& exchange);

  void take(const std::shared_ptr<daemon::http_exchange>& exchange, api::credentials sender);
  /// Retries the waiting reads. Call it when the backend's state has changed. Returns the deadline for the next call.
  [[nodiscard]] instant turn();
  /// Makes all waiting and future blocking queries return without waiting for a change.
  void stop_blocking() noexcept { queries_.stop_blocking(); }

 private:
  /// The admitted caller of a read.
  struct reader {
    std::shared_ptr<daemon::http_exchange> exchange;
    api::credentials sender;
    api::principal user;
    api::right needed;
  };
  struct held_read {
    std::shared_ptr<const reader> from;
    consul::query asked;
    instant arrival;
  };

  void serve(const std::shared_ptr<daemon::http_exchange>& exchange, const api::credentials& sender,
             const api::principal& user, consul::routed_request routed);
  void read(const std::shared_ptr<const reader>& from, consul::query asked, instant arrival);
  /// Whether the caller is still connected, and still has its right. A caller that has lost the right while it was
  /// waiting gets the rejection.
  [[nodiscard]] bool keeps_serving(const reader& from) const;
  /// Starts the on-demand service that the read is for. Returns true if the read can be answered, and false if it must
  /// wait. Fails once the read's wait time has expired.
  [[nodiscard]] result<bool> wake_service(const consul::query& asked, instant arrival);

  consul_backend& backend_;
  const consul::identity self_;
  os::strand& strand_;
  consul::query_table queries_{self_};
  std::vector<held_read> held_;  ///< reads that wait for the backend's data, or for a service to start
  /// The on-demand starts requested since the waiting reads were last retried.
  std::set<services::wake_request> woken_;
  std::shared_ptr<const services::snapshot> held_for_;  ///< the state with which `held_` was last retried
  instant retry_at_{};
};

}  // namespace muster::grid::front_end
