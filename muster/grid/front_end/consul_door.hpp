#pragma once

#include <memory>
#include <utility>
#include <vector>
#include "muster/grid/consul/query_table.hpp"
#include "muster/grid/consul/routes.hpp"
#include "muster/grid/front_end/consul_backend.hpp"
#include "muster/grid/http/http_exchange.hpp"
#include "muster/os/strand.hpp"

namespace muster::front_end {

/// Serves Consul's clients, at a replica or at an agent. It runs on the strand of the door that owns it.
class consul_door {
 public:
  consul_door(consul_backend& backend, consul::identity self, os::strand& strand)
      : backend_{backend}, self_{std::move(self)}, strand_{strand} {}

  [[nodiscard]] static api::responder responder_of(const std::shared_ptr<os::http_exchange>& exchange);

  /// `host_check` is the verdict of `api::check_host`, which counts only for a sender without a token.
  void take(const std::shared_ptr<os::http_exchange>& exchange, api::credentials sender,
            const result<void>& host_check);
  /// Call it when the backend's state has changed. Returns when to call it again at the latest.
  [[nodiscard]] instant turn();

 private:
  void serve(const std::shared_ptr<os::http_exchange>& exchange, const api::credentials& sender,
             const std::string& user, const consul::routed_request& routed);
  void read(const std::shared_ptr<os::http_exchange>& exchange, const consul::query& asked);

  consul_backend& backend_;
  const consul::identity self_;
  os::strand& strand_;
  consul::query_table queries_{self_};
  /// The reads that the backend cannot answer yet.
  std::vector<std::pair<std::shared_ptr<os::http_exchange>, consul::query>> held_;
  std::shared_ptr<const services::picture> held_for_;  ///< the state that did not suffice
  instant retry_at_{};
};

}  // namespace muster::front_end
