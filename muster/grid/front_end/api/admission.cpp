#include "muster/grid/front_end/api/admission.hpp"

#include <algorithm>
#include <utility>

namespace muster::grid::front_end::api {
namespace {

verdict refusal(const error& cause, unsigned status = 0) { return {std::unexpected{to_response(cause, status)}}; }

/// Rejects a request with status 401, which asks the sender for credentials.
verdict challenge(std::string message) { return refusal({errc::permission_denied, std::move(message)}, 401); }

}  // namespace

result<credentials> screen(const admission_rules& rules, credentials sender, const browser_headers& headers,
                           bool uses_tls) {
  if (auto checked = check_origin(headers, uses_tls); !checked) return fail(std::move(checked).error());
  if (auto checked = check_host(headers.host, rules.hosts); !checked) {
    sender.foreign_host = std::move(checked).error();
  } else if (rules.kind == front_end_kind::agent) {
    sender.granted = sender.is_on_this_machine ? rules.local : rules.anonymous;
  }
  return sender;
}

verdict judge(const admission_rules& rules, const credentials& sender, right needed, const token_finder& find_token) {
  auto given = sender.authorization.empty() ? std::nullopt : parse_authorization(sender.authorization);
  // If the `Host` header does not name this server, require a bearer token. A login is not enough, because after DNS
  // rebinding the browser may send a remembered one.
  if (sender.foreign_host && (!given || given->user)) return refusal(*sender.foreign_host);
  const bool is_agent = rules.kind == front_end_kind::agent;
  // Cap `granted` at the right to register. It may come from another process, which must not be able to make a sender
  // an administrator.
  auto granted = std::max(rules.anonymous, std::min(sender.granted, right::register_services));
  // A replica overrules an agent that does not know of the requirement. An agent lets a renewal through, because only
  // its core knows whether the check predates the requirement.
  if (rules.grid_requires_token() && !(is_agent && sender.renews_check)) {
    granted = is_agent ? right::none : rules.anonymous;
  }
  const bool ignores_credentials = sender.authorization.empty() || (is_agent && !sender.foreign_host);
  if (ignores_credentials && granted >= needed) return {principal{"anonymous", granted}};
  if (sender.authorization.empty()) {
    return challenge(fmt::format("{} a token with the right '{}'",
                                 !is_agent                   ? "this request needs a login, or"
                                 : sender.is_on_this_machine ? "this agent requires"
                                                             : "a caller on another machine needs",
                                 to_string(needed)));
  }

  if (!given) return challenge("the header Authorization must have a Basic login or a Bearer token");
  // A token may also be sent as the password of a Basic login, with any user name.
  const auto found = find_token(given->secret);
  if (!found) return refusal(found.error());
  if (!*found) {
    auto out = challenge(is_agent ? "the token is not accepted" : "the login or the token is not accepted");
    out.unknown = std::move(given);
    return out;
  }
  const principal& owner = **found;
  if (owner.right >= needed) return {owner};
  return refusal(
      {errc::permission_denied, fmt::format("this request needs the right '{}', and the token of '{}' has '{}'",
                                            to_string(needed), owner.name, to_string(owner.right))});
}

}  // namespace muster::grid::front_end::api
