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

namespace muster::front_end {

/// Serves Consul's clients, at a replica or at an agent. It runs on the strand of the front end that owns it.
class consul_front_end {
 public:
  consul_front_end(consul_backend& backend, consul::identity self, os::strand& strand)
      : backend_{backend}, self_{std::move(self)}, strand_{strand} {}

  [[nodiscard]] static api::responder responder_of(const std::shared_ptr<os::http_exchange>& exchange);

  void take(const std::shared_ptr<os::http_exchange>& exchange, api::credentials sender);
  /// Call it when the backend's state has changed. Returns the deadline for the next call.
  [[nodiscard]] instant turn();
  /// See `query_table`.
  void stop_blocking() noexcept { queries_.stop_blocking(); }

 private:
  struct held_read {
    std::shared_ptr<os::http_exchange> exchange;
    consul::query asked;
    instant arrival;
  };

  void serve(const std::shared_ptr<os::http_exchange>& exchange, const api::credentials& sender,
             const std::string& user, consul::routed_request routed);
  void read(const std::shared_ptr<os::http_exchange>& exchange, consul::query asked, instant arrival);
  /// Starts the service if the read asks for that. Returns whether it is awake, and fails once the read's time is over.
  [[nodiscard]] result<bool> wake_service(const consul::query& asked, instant arrival);

  consul_backend& backend_;
  const consul::identity self_;
  os::strand& strand_;
  consul::query_table queries_{self_};
  std::vector<held_read> held_;             ///< the backend cannot answer these yet, or their service is starting
  std::set<services::wake_request> woken_;  ///< the starts requested since `held_` was last retried
  std::shared_ptr<const services::picture> held_for_;  ///< the state with which `held_` was last retried
  instant retry_at_{};
};

}  // namespace muster::front_end
