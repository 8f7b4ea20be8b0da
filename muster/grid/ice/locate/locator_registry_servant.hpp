#pragma once

#include <functional>
#include <string>
#include <utility>

#include "muster/base/event.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// Serves `<instance>/LocatorRegistry` (`Ice::LocatorRegistry`), where servers register their adapters. The registry's
/// strand (the thread that owns its state) handles the registrations one at a time. If a deployed application describes
/// the adapter, the registration goes to the node that runs the server. Any other adapter's registration is answered
/// once it is on disk and every caught-up replica has it. If a registration is refused, the answer gives the reason.
class locator_registry_servant final : public Ice::BlobjectArrayAsync {
 public:
  locator_registry_servant(registry::replica_runtime& runtime, daemon::metrics::registry_metrics& metrics,
                           event_log& log, const daemon::registry_settings& settings)
      : runtime_{runtime},
        metrics_{metrics},
        log_{log},
        logs_registrations_{settings.trace.locator > 1 || settings.trace.adapter > 0},
        requires_roles_{settings.requires_roles} {}

  /// The `bool` is true for a normal reply, and false for a user exception.
  using response_callback = std::function<void(bool, const std::pair<const Ice::Byte*, const Ice::Byte*>&)>;
  using exception_callback = std::function<void(std::exception_ptr)>;

  void ice_invokeAsync(std::pair<const Ice::Byte*, const Ice::Byte*> in, response_callback response,
                       exception_callback error, const Ice::Current& current) override;

 private:
  void set_adapter(const locator::request<locator::adapter_registration>& request,
                   daemon::metrics::registration_kind kind, const Ice::Current& current, response_callback response,
                   exception_callback error);
  /// Handles `setServerProcessProxy`. Its parameters are encoded like an adapter's registration, so
  /// `request.params.adapter_id` holds the server's id.
  void set_process(const locator::request<locator::adapter_registration>& request, const Ice::Current& current,
                   response_callback response, exception_callback error);
  [[nodiscard]] std::optional<registry::registrant> caller_of(const Ice::Current& current) const;
  /// A callback that logs a successful registration, and then calls `done`.
  [[nodiscard]] registry::registration_done with_logging(const registry::adapter_registration& registration,
                                                         registry::registration_done done);
  /// A callback that counts the outcome of a registration in the metrics, and then replies to the server.
  [[nodiscard]] registry::registration_done make_reply_callback(locator::encoding version,
                                                                daemon::metrics::registration_kind kind,
                                                                bool is_removal, response_callback response,
                                                                exception_callback error);

  registry::replica_runtime& runtime_;
  daemon::metrics::registry_metrics& metrics_;
  event_log& log_;
  const bool logs_registrations_;  ///< log successful registrations; `runtime` always logs rejected ones
  const bool requires_roles_;
  const object_types types_{"::Ice::LocatorRegistry"};
};

}  // namespace muster::grid::ice
