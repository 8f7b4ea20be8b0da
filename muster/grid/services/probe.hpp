#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::grid::services {

/// One run of a periodic health check, such as an HTTP or TCP check.
struct probe {
  std::string key;
  std::uint64_t watch_number{0};
  catalog::check_definition check{};                         ///< its timeout is always set
  std::vector<catalog::descriptor::health_check> targets{};  ///< never empty; the probe passes if any target passes
  /// The probe checks a dynamic adapter; it may call any address, because the operator has enabled such checks.
  bool is_of_adapter{false};
};

struct probe_outcome {
  catalog::health status{catalog::health::critical};
  std::string output{};
  bool was_heard{false};  ///< the target responded, even if with a failure
  /// The checking process lacked file descriptors or memory, so `status` says nothing about the service.
  bool is_own_failure{false};
  bool was_redirected{false};
};

}  // namespace muster::grid::services
