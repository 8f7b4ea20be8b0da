#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "muster/grid/catalog/descriptor/health_check.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::services {

/// One run of a check that has an interval.
struct probe {
  std::string key;
  std::uint64_t watch_number{0};
  catalog::check_definition check{};                ///< with a timeout
  std::vector<descriptor::health_check> targets{};  ///< at least one; it is enough that one of them passes
  bool is_of_adapter{false};  ///< the operator has enabled adapter checks, so any address may be called
};

struct probe_outcome {
  catalog::health status{catalog::health::critical};
  std::string output{};
  bool was_heard{false};  ///< there was an answer, even if a bad one
  /// The checking process lacked file descriptors or memory, so `status` says nothing about the service.
  bool is_own_failure{false};
  bool was_redirected{false};
};

}  // namespace muster::services
