#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/prng.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/ice/locate/icegrid_client.hpp"
#include "muster/grid/ice/locate/registry_filters.hpp"
#include "muster/grid/locator/resolver.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

struct locator_servant_options {
  /// The proxy through which other replicas call this one. `findObjectById` returns it for `<instance>/MusterReplica`.
  /// By sending that request to one of the locator's endpoints, a peer learns which replica listens there.
  std::function<catalog::encoded_proxy()> replica;
  std::uint64_t seed{};  ///< for random choices among the adapters of a replica group
  /// Log requests for unknown objects and adapters (IceGrid.Registry.Trace.Locator).
  bool logs_unknown{false};
  icegrid_client* icegrid{nullptr};  ///< set during a migration from IceGrid
};

/// Serves `<instance>/Locator` and `<instance>/Locator-<replica>` (`Ice::Locator` and `IceGrid::Locator`). This is the
/// hottest path of the program: it takes no lock and allocates nothing but the reply.
class locator_servant final : public byte_servant {
 public:
  locator_servant(registry::replica_runtime& runtime, daemon::metrics::registry_metrics& metrics, event_log& log,
                  registry_filters& filters, locator_servant_options options);

  /// Dispatches `findAdapterById` through the Ice internals that generated skeletons use. If the request must wait for
  /// a filter, for a server to start, or for IceGrid during a migration, returns false and answers later. All other
  /// requests are answered synchronously, because Ice's asynchronous base classes would cost every request several
  /// allocations.
  bool _iceDispatch(IceInternal::Incoming& incoming, const Ice::Current& current) override;

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  // The random generator and the buffers that a dispatch thread reuses from request to request.
  struct scratch {
    prng random;
    bytes group_proxy;
    bytes reply;
  };
  using adapter_request = locator::request<std::string_view>;
  /// A request that is answered asynchronously. Its callbacks can safely capture the servant's `this`, because Ice
  /// keeps an object adapter and its servants until every request is answered.
  struct waiting_request {
    std::string id;
    locator::encoding version{};
    Ice::Current current;
    std::shared_ptr<IceInternal::IncomingAsync> incoming;
    locator::member_preference preference{};
    catalog::adapter_map in_icegrid{};  ///< adapters that are still active in IceGrid; they count as active here
  };

  [[nodiscard]] scratch& scratch_of_this_thread();
  [[nodiscard]] reply_kind find_object(byte_view params, bytes& reply);
  /// Runs the replica group's filters, and answers the request later. Returns false if no filter applies.
  [[nodiscard]] bool filter_members(IceInternal::Incoming& incoming, const adapter_request& request,
                                    const locator::view& view, const Ice::Current& current);
  /// During a migration, looks up the adapter in IceGrid and answers the request later. Returns false, and does
  /// nothing, unless the request concerns a server that is still in IceGrid.
  [[nodiscard]] bool ask_icegrid(IceInternal::Incoming& incoming, const adapter_request& request,
                                 const locator::view& view, const Ice::Current& current);
  /// Answers the lookup, after starting a server if necessary. Call this only after `request.preference`, which can
  /// reorder or exclude the replica group's members, is final.
  void answer_or_activate(waiting_request request);
  [[nodiscard]] locator::locate_result find_again(const waiting_request& request, const locator::view& view);
  void answer_after_activation(waiting_request request, locator::activation_candidates candidates);
  void answer_later(const waiting_request& request, const locator::locate_result& lookup);
  void write_answer(IceInternal::IncomingBase& incoming, const adapter_request& request,
                    const locator::locate_result& lookup, const Ice::Current& current);
  void log_unknown(std::string_view kind, const std::string& name);

  registry::replica_runtime& runtime_;
  daemon::metrics::registry_metrics& metrics_;
  event_log& log_;
  registry_filters& filters_;
  const locator_servant_options options_;
  locator::resolver resolver_;
};

}  // namespace muster::grid::ice
