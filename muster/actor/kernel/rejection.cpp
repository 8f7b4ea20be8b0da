#include "muster/actor/kernel/rejection.hpp"

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/base/release.hpp"

namespace muster::actor_kernel {

std::string_view declared_part(std::string_view type_name) noexcept {
  if (type_name.ends_with("#c") || type_name.ends_with("#r")) type_name.remove_suffix(2);
  return type_name;
}

error error_of(dead_letter_reason reason, const ref_target& to, std::string_view type_name, std::string_view cause) {
  switch (reason) {
    case dead_letter_reason::stopped: return to_result(tell_outcome::stopped, to).error();
    case dead_letter_reason::mailbox_full: return full_mailbox_error(to);
    case dead_letter_reason::unsendable:
      if (cause.empty()) return to_result(tell_outcome::too_large, to).error();
      return {errc::limit_exceeded,
              fmt::format("{} cannot accept a request '{}': {}", to.address(), declared_part(type_name), cause)};
    case dead_letter_reason::overloaded: return to_result(tell_outcome::overloaded, to).error();
    case dead_letter_reason::unhandled:
      if (cause.empty()) cause = "the actor does not accept this type, or its node has a different definition of it";
      return {errc::incompatible,
              fmt::format("{} cannot read a request '{}': {}", to.address(), declared_part(type_name), cause)};
    case dead_letter_reason::expired:
      return {errc::timed_out,
              fmt::format("the request timed out in the queue before {} could handle it", to.address())};
    case dead_letter_reason::unreachable:
    case dead_letter_reason::may_have_arrived: break;
  }
  return to_result(tell_outcome::unreachable, to).error();
}

error old_member_refusal(const actor_node& member) { return old_peer_refusal(member.name, "0.5.0 or earlier"); }

void fail_request(kernel_state& kernel, const request_record& request, const error& cause, delivery_status status) {
  if (request.origin) {
    const actor_address asker{*request.origin, ask_path(request.ask), actor_incarnation{request.ask}};
    return report_unanswered(kernel, asker, /*asked_path=*/{}, unanswered_reason::refused,
                             with_delivery_status(cause, status));
  }
  if (const auto ask = kernel.asks().find(request.ask)) ask->fail_with(cause, status);
}

void record_refusal(cell& receiver, request_outcome reason) {
  receiver.shared_kernel()->instruments().handle_refusal(receiver.meter().shared(), receiver.path(), reason);
}

void reject(kernel_state& kernel, ref_target& to, const envelope& item, dead_letter_reason reason) {
  kernel.dead_letter_sink().publish(refs::any(&to), *item.type(), reason);
  // A remote asker needs no notice of an expired request, because its own timer has already fired.
  if (!item.request || (item.request->origin && reason == dead_letter_reason::expired)) return;
  fail_request(kernel, *item.request, error_of(reason, to, item.type()->log_name), delivery_status::not_delivered);
}

}  // namespace muster::actor_kernel
