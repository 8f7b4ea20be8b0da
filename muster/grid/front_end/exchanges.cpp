#include "muster/grid/front_end/exchanges.hpp"

#include <utility>
#include "muster/grid/front_end/api/routes.hpp"

namespace muster::front_end {

api::credentials credentials_of(const os::http_request& request) {
  bool is_proxied = false;
  for (const auto* name : {"forwarded", "x-forwarded-for", "x-real-ip", "via"}) {
    is_proxied |= !request.header(name).empty();
  }
  return {std::string{request.header("authorization")}, request.address, request.is_from_loopback && !is_proxied,
          is_proxied};
}

api::browser_headers browser_headers_of(const os::http_request& request) {
  return {request.header("host"), request.header("origin"), request.header("sec-fetch-site")};
}

api::responder json_responder_of(const std::shared_ptr<os::http_exchange>& exchange) {
  return [exchange](api::response answer) {
    os::http_response response{answer.status, "application/json", std::move(answer.body) + '\n'};
    if (answer.status == 401) {
      response.headers = {{"WWW-Authenticate", R"(Basic realm="Muster", charset="UTF-8")"},
                          {"WWW-Authenticate", R"(Bearer realm="Muster")"}};
    }
    if (answer.status == 405) response.headers = {{"Allow", api::allowed_methods(exchange->request().target)}};
    exchange->respond(std::move(response));
  };
}

result<void> pass_host_check(api::credentials& sender, const result<void>& host_check) {
  if (host_check) return {};
  const auto given = api::parse_authorization(sender.authorization);
  if (!given || given->user) return host_check;
  sender.granted = api::right::none;
  return {};
}

}  // namespace muster::front_end
