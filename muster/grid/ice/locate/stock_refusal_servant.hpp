#pragma once

#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/ice/locate/byte_servant.hpp"

namespace muster::grid::ice {

/// Refuses *stock* nodes and replicas (IceGrid's own), which look for their registry at
/// `<instance>/InternalRegistry-…`. Muster uses other protocols between registries and nodes. The servant throws an
/// exception that explains this, and the refused program logs it.
class stock_refusal_servant final : public byte_servant {
 public:
  explicit stock_refusal_servant(event_log& log)
      : byte_servant{object_types{"::IceGrid::InternalRegistry"}}, log_{log} {}

 protected:
  [[nodiscard]] reply_kind answer(const std::string& operation, byte_view params, bytes& reply) override;

 private:
  event_log& log_;
};

}  // namespace muster::grid::ice
