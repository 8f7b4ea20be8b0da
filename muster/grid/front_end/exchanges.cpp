#include "muster/grid/front_end/exchanges.hpp"

#include <algorithm>
#include <utility>
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/grid/front_end/consul_front_end.hpp"
#include "muster/grid/registry/probes/own_machine.hpp"

namespace muster::grid::front_end {
namespace {

/// Whether the request seems to come through a proxy: its `Host` header is a non-loopback IP address and port at which
/// this agent does not listen.
bool names_a_proxy(std::string_view header, const api::admission_rules& rules) {
  if (header.starts_with("127.0.0.1:")) return false;  // the usual case needs no parser
  auto named = daemon::parse_host_port(header);
  if (!named) named = daemon::parse_host_port(fmt::format("{}:80", header));
  const auto address = named ? config::parse_ip_address(named->host) : std::nullopt;
  if (!address || address->is_loopback()) return false;
  return std::ranges::none_of(rules.listeners, [&](const daemon::host_and_port& listener) {
    if (listener.port != named->port) return false;
    const auto own = config::parse_ip_address(listener.host);
    const bool may_be_any = !own || listener.host == "0.0.0.0" || listener.host == "::";
    return may_be_any ? registry::probes::own_machine()->has(*address) : own == address;
  });
}

}  // namespace

api::credentials credentials_of(const daemon::http_request& request) {
  bool is_proxied = false;
  for (const std::string_view name : {"forwarded", "x-forwarded-for", "x-real-ip", "via"}) {
    is_proxied |= !request.header(name).empty();
  }
  return {std::string{request.header("authorization")}, request.address, request.is_from_loopback && !is_proxied,
          is_proxied};
}

result<api::credentials> sender_of(const daemon::http_request& request, const api::admission_rules& rules,
                                   bool uses_tls) {
  auto sender = credentials_of(request);
  if (rules.kind == api::front_end_kind::agent && names_a_proxy(request.header("host"), rules)) {
    sender.is_proxied = true;
    sender.is_local = false;
  }
  sender.is_on_this_machine = sender.is_local;
  if (!sender.is_local && !sender.is_proxied) {
    const auto address = config::parse_ip_address(sender.address);
    sender.is_on_this_machine = address && registry::probes::own_machine()->has(*address);
  }
  return api::screen(rules, std::move(sender),
                     {request.header("host"), request.header("origin"), request.header("sec-fetch-site")}, uses_tls);
}

api::responder json_responder_of(const std::shared_ptr<daemon::http_exchange>& exchange) {
  return [exchange](api::response answer) {
    daemon::http_response response{answer.status, "application/json", std::move(answer.body) + '\n'};
    if (answer.status == 401) {
      response.headers = {{"WWW-Authenticate", R"(Basic realm="Muster", charset="UTF-8")"},
                          {"WWW-Authenticate", R"(Bearer realm="Muster")"}};
    }
    if (answer.status == 405) response.headers = {{"Allow", api::allowed_methods(exchange->request().target)}};
    exchange->respond(std::move(response));
  };
}

bool is_for_consul(std::string_view target) { return target.starts_with(consul::path_prefix); }

api::responder responder_of(const std::shared_ptr<daemon::http_exchange>& exchange) {
  return is_for_consul(exchange->request().target) ? consul_front_end::responder_of(exchange)
                                                   : json_responder_of(exchange);
}

}  // namespace muster::grid::front_end
