#pragma once

#include <string>

#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/registry/replica_runtime.hpp"

namespace muster::grid::ice {

/// Serves the object `Ice/LocatorFinder`. A client that knows only the registry's address asks it for the locator.
class finder_servant final : public byte_servant {
 public:
  explicit finder_servant(registry::replica_runtime& runtime)
      : byte_servant{object_types{"::Ice::LocatorFinder"}}, runtime_{runtime} {}

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  registry::replica_runtime& runtime_;
};

}  // namespace muster::grid::ice
