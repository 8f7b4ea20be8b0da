#pragma once

#include <memory>
#include <utility>
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/grid/front_end/consul_backend.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::front_end {

/// The `consul_backend` of a replica. Edits are stored in the database, so a slave forwards them to the master.
class replica_backend final : public consul_backend {
 public:
  replica_backend(const api::backend& replica, os::strand& strand, api::authenticator& authenticator,
                  api::forwarder to_master)
      : replica_{replica}, strand_{strand}, authenticator_{authenticator}, to_master_{std::move(to_master)} {}

  [[nodiscard]] consul::identity identity() const;

  void admit(const api::credentials& sender, api::right needed, api::authenticator::admission_done done) override;
  [[nodiscard]] api::admission recheck(const api::credentials& sender, const api::principal& user,
                                       api::right needed) const override {
    return authenticator_.recheck(sender, user, needed);
  }
  [[nodiscard]] result<bool> can_answer(const consul::query& asked) override;
  [[nodiscard]] std::shared_ptr<const services::snapshot> current() override;
  [[nodiscard]] freshness age() const override {
    return {replica_.runtime.roles().staleness(), replica_.runtime.current()->is_stale};
  }
  void confirm(const api::responder& done) override;
  void reload(const api::responder& done) override;
  void administer(const api::credentials& sender, const std::string& user, api::request asked,
                  const api::responder& done) override;
  void start_service(const services::wake_request& wanted) override {
    replica_.runtime.on_demand_starter().wake(wanted);
  }
  void edit(const api::credentials& sender, const std::string& user, api::request asked,
            const catalog::service_edit& wanted, const api::responder& done) override;

  /// On the master: applies an edit that a slave has forwarded. The caller's right to register has already been
  /// checked.
  void take_forwarded(const registry::requester& caller, const api::request& asked, const api::responder& done) const;
  /// On the master: answers 200 once it has proved that it is still the master. `?consistent` reads rely on this.
  void confirm_as_master(const api::responder& done) const;

 private:
  void forward(const api::credentials& sender, const api::request& asked, const catalog::service_edit& wanted,
               const api::responder& done) const;

  const api::backend& replica_;
  os::strand& strand_;
  api::authenticator& authenticator_;
  const api::forwarder to_master_;
  std::shared_ptr<const registry::published_state> snapshot_source_;
  std::shared_ptr<const services::snapshot> snapshot_;
};

}  // namespace muster::grid::front_end
