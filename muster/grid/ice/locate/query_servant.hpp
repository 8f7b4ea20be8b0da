#pragma once

#include <cstdint>
#include <string>

#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/ice/locate/registry_filters.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// Serves `<instance>/Query` (`IceGrid::Query`).
class query_servant final : public byte_servant {
 public:
  query_servant(registry::replica_runtime& runtime, daemon::metrics::registry_metrics& metrics,
                registry_filters& filters, std::uint64_t seed)
      : byte_servant{object_types{"::IceGrid::Query"}},
        runtime_{runtime},
        metrics_{metrics},
        filters_{filters},
        seed_{seed} {}

  /// Dispatches a query. If a plug-in's filter applies to the query, returns false and answers asynchronously.
  bool _iceDispatch(IceInternal::Incoming& incoming, const Ice::Current& current) override;

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  /// `filter_objects` and `filter_replicas` run the plug-ins' filters and answer the request later. They return false
  /// if no filter applies.
  [[nodiscard]] bool filter_objects(IceInternal::Incoming& incoming, byte_view params, daemon::metrics::query_kind kind,
                                    const Ice::Current& current);
  [[nodiscard]] bool filter_replicas(IceInternal::Incoming& incoming, byte_view params, const Ice::Current& current);

  registry::replica_runtime& runtime_;
  daemon::metrics::registry_metrics& metrics_;
  registry_filters& filters_;
  const std::uint64_t seed_;
};

}  // namespace muster::grid::ice
