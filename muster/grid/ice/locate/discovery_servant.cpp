#include "muster/grid/ice/locate/discovery_servant.hpp"

#include <vector>

#include "muster/grid/locator/replies.hpp"
#include "muster/grid/locator/requests.hpp"
#include "muster/ice/base/proxies.hpp"

namespace muster::grid::ice {

byte_servant::reply_kind discovery_servant::answer(const std::string& operation, byte_view params, bytes& reply) {
  if (operation != "findLocator") return reply_kind::not_handled;
  // The parameters are a string and a proxy, as in an adapter's registration, so the same decoder reads them.
  // `adapter_id` then holds the instance name of the grid that the client looks for.
  const auto request = unwrap(locator::read_adapter_registration(params));
  find_locator(request.params.adapter_id, request.params.proxy);
  locator::append(reply, locator::void_reply(request.version));
  return reply_kind::reply;
}

void discovery_servant::find_locator(std::string_view instance, const catalog::encoded_proxy& reply_to) {
  const auto state = runtime_.current();
  const auto& builtins = *state->view.builtins;
  if (!instance.empty() && instance != builtins.instance_name()) {
    trace(2, "discovery_passed_over", instance);
    return;
  }
  const auto target = reply_to.view();
  const bool is_datagram = target.mode == catalog::proxy_mode::datagram && target.has_endpoints();
  if (!is_datagram || builtins.locator().is_null()) {
    trace(2, "discovery_passed_over", instance);
    return;
  }
  const auto reply_proxy = muster::ice::to_proxy(communicator_, reply_to.content());
  if (!reply_proxy) return;
  const auto version = target.encoding.minor == 0 ? locator::encoding::v1_0 : locator::encoding::v1_1;
  bytes params;
  // The only parameter of `foundLocator` is a proxy, so it has the same encoding as a reply that returns a proxy.
  locator::append_proxy_reply(version, builtins.locator().content(), params);
  try {
    (*reply_proxy)
        ->ice_invokeAsync(
            "foundLocator", Ice::OperationMode::Normal, params, [](bool, const std::vector<Ice::Byte>&) {},
            [](const std::exception_ptr&) {});
    trace(1, "discovery_answered", instance);
  } catch (const Ice::LocalException&) {
    // Ice cannot send to the client's address. Only trace that: to the client, it looks like a lost datagram.
    trace(1, "discovery_answer_failed", instance);
  }
}

void discovery_servant::trace(int level, std::string_view event_name, std::string_view instance) {
  if (trace_level_ < level) return;
  log_.write(event{severity::info, event_name}.with("instance", instance));
}

}  // namespace muster::grid::ice
