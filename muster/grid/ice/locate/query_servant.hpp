#pragma once

#include <cstdint>
#include <string>

#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/metrics/registry_metrics.hpp"
#include "muster/grid/registry/service.hpp"

namespace muster::ice {

/// Serves `<instance>/Query` (`IceGrid::Query`).
class query_servant final : public byte_servant {
 public:
  query_servant(registry::service& service, metrics::registry_metrics& metrics, std::uint64_t seed)
      : byte_servant{object_types{"::IceGrid::Query"}}, service_{service}, metrics_{metrics}, seed_{seed} {}

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  registry::service& service_;
  metrics::registry_metrics& metrics_;
  const std::uint64_t seed_;
};

}  // namespace muster::ice
