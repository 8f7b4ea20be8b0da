#pragma once

#include <memory>
#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/front_end/api/admission.hpp"

/// Functions with which the front ends of replicas and agents read an HTTP request's sender, and answer it.
namespace muster::grid::front_end {

[[nodiscard]] api::credentials credentials_of(const daemon::http_request& request);
/// Returns the caller's credentials, or an error if the request breaks the admission rules; see `api::screen`.
[[nodiscard]] result<api::credentials> sender_of(const daemon::http_request& request, const api::admission_rules& rules,
                                                 bool uses_tls);

/// Returns a responder that answers in the JSON format of `/api/v1/`.
[[nodiscard]] api::responder json_responder_of(const std::shared_ptr<daemon::http_exchange>& exchange);

[[nodiscard]] bool is_for_consul(std::string_view target);
/// Returns a responder that answers in Consul's format or in that of `/api/v1/`, depending on the request's path.
[[nodiscard]] api::responder responder_of(const std::shared_ptr<daemon::http_exchange>& exchange);

}  // namespace muster::grid::front_end
