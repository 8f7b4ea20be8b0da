#pragma once

#include <memory>
#include <utility>
#include "muster/grid/api/gatekeeper.hpp"
#include "muster/grid/api/routes.hpp"
#include "muster/grid/consul/query_table.hpp"
#include "muster/grid/consul/routes.hpp"
#include "muster/grid/http/http_exchange.hpp"
#include "muster/os/strand.hpp"

namespace muster::front_end {

/// The part of the `http_door` for Consul's clients. It runs on that door's strand.
class consul_door {
 public:
  consul_door(const api::backend& replica, os::strand& strand, api::gatekeeper& gatekeeper, api::forwarder to_master)
      : replica_{replica}, strand_{strand}, gatekeeper_{gatekeeper}, to_master_{std::move(to_master)} {}

  [[nodiscard]] static api::responder responder_of(const std::shared_ptr<os::http_exchange>& exchange);

  void take(const std::shared_ptr<os::http_exchange>& exchange, api::credentials sender);
  /// On a master: an edit of a caller with the right to register, which a slave has passed on.
  void take_forwarded(const registry::requester& caller, const api::request& asked, const api::responder& done) const;
  /// On a master: a slave asks whether it is still active under a current master, as it does for `?consistent`.
  void confirm(const api::responder& done) const;
  /// Returns when to call it again at the latest.
  [[nodiscard]] instant turn() { return queries_.handle_turn(replica_.service.current(), strand_.now()); }

 private:
  void read_consistently(const std::shared_ptr<os::http_exchange>& exchange, const consul::query& asked);
  void read(const std::shared_ptr<os::http_exchange>& exchange, const consul::query& asked);
  void edit(const registry::requester& caller, const result<catalog::service_edit>& wanted,
            const api::responder& done) const;
  void forward(const api::credentials& sender, const api::request& asked, const catalog::service_edit& wanted,
               const api::responder& done) const;

  const api::backend& replica_;
  os::strand& strand_;
  api::gatekeeper& gatekeeper_;
  const api::forwarder to_master_;
  consul::query_table queries_{replica_.settings};
};

}  // namespace muster::front_end
