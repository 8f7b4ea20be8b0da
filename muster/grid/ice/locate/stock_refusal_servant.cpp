#include "muster/grid/ice/locate/stock_refusal_servant.hpp"

#include <IceGrid/Registry.h>

namespace muster::grid::ice {

byte_servant::reply_kind stock_refusal_servant::answer(const std::string& operation, byte_view, bytes&) {
  // `not_handled` leaves the request to the base class, which answers `ice_ping` and the like.
  if (operation.starts_with("ice_")) return reply_kind::not_handled;
  log_.write(event{severity::warning, "stock_peer_refused"}
                 .with("operation", operation)
                 .with("message",
                       "an icegridnode or icegridregistry asked for a session and was refused; this registry works "
                       "only with 'muster registry' and 'muster node'"));
  throw IceGrid::PermissionDeniedException{
      "this registry is Muster, whose replicas and nodes use their own protocols: run 'muster registry' instead of "
      "icegridregistry, and 'muster node' instead of icegridnode"};
}

}  // namespace muster::grid::ice
