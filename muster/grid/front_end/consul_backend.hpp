#pragma once

#include <memory>
#include <string>
#include "muster/base/instant.hpp"
#include "muster/grid/front_end/api/authenticator.hpp"
#include "muster/grid/front_end/consul/query.hpp"
#include "muster/grid/services/wake.hpp"

namespace muster::grid::front_end {

/// A replica or an agent, as the `consul_front_end` sees it. No function blocks, and any thread may call a responder.
class consul_backend {
 public:
  struct freshness {
    duration since_contact{};  ///< time since this replica heard from the master, or this agent from a replica
    bool is_stale{false};      ///< an agent has no usable replica, or a replica is stale
  };

  consul_backend() = default;
  consul_backend(const consul_backend&) = delete;
  consul_backend& operator=(const consul_backend&) = delete;
  virtual ~consul_backend() = default;

  // The front end calls these functions on its strand.

  // Checks that the sender has the `needed` right, and calls `done` with the admitted caller or a rejection.
  virtual void admit(const api::credentials& sender, api::right needed, api::authenticator::admission_done done) = 0;
  /// Checks that an admitted caller still has the right; see `api::authenticator::recheck`.
  [[nodiscard]] virtual api::admission recheck(const api::credentials& sender, const api::principal& user,
                                               api::right needed) const = 0;
  /// Returns true if `current` has the data for the query, and false if it soon will. Fails if the data is unavailable.
  [[nodiscard]] virtual result<bool> can_answer(const consul::query& asked) = 0;
  /// Returns the current snapshot of the services. It is never null.
  [[nodiscard]] virtual std::shared_ptr<const services::snapshot> current() = 0;
  [[nodiscard]] virtual freshness age() const = 0;
  /// Serves a consistent read: answers 200 once `current` includes every change that was acknowledged before this call.
  virtual void confirm(const api::responder& done) = 0;
  /// Reads the files that define services again.
  virtual void reload(const api::responder& done) = 0;
  /// Carries out an `/api/v1/` request that only the master can answer. `sender` has already been admitted as an
  /// administrator.
  virtual void administer(const api::credentials& sender, const std::string& user, api::request asked,
                          const api::responder& done) = 0;
  /// Requests the start of an on-demand service. The request may be lost, so the front end repeats it while a caller
  /// waits.
  virtual void start_service(const services::wake_request& wanted) = 0;

  /// Applies the edit `wanted`. `asked` is the HTTP request that it was parsed from. Any thread may call it.
  virtual void edit(const api::credentials& sender, const std::string& user, api::request asked,
                    const catalog::service_edit& wanted, const api::responder& done) = 0;
};

}  // namespace muster::grid::front_end
