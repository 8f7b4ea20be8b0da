#pragma once

#include <string>

#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/registry/service.hpp"

namespace muster::ice {

/// Serves the object `Ice/LocatorFinder`. A client that knows only the registry's address asks it for the locator.
class finder_servant final : public byte_servant {
 public:
  explicit finder_servant(registry::service& service)
      : byte_servant{object_types{"::Ice::LocatorFinder"}}, service_{service} {}

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  registry::service& service_;
};

}  // namespace muster::ice
