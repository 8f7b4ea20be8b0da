#include "muster/grid/ice/locate/finder_servant.hpp"

#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"

namespace muster::grid::ice {

byte_servant::reply_kind finder_servant::answer(const std::string& operation, byte_view params, bytes& reply) {
  if (operation != "getLocator") return reply_kind::not_handled;
  const auto request = unwrap(locator::read_no_params(params));
  const auto state = runtime_.current();
  locator::append_proxy_reply(request.version, state->view.builtins->locator().content(), reply);
  return reply_kind::reply;
}

}  // namespace muster::grid::ice
