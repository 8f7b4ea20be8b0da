#pragma once

#include <memory>
#include "muster/grid/daemon/http/http_exchange.hpp"
#include "muster/grid/front_end/api/access.hpp"
#include "muster/grid/front_end/api/messages.hpp"

/// What the doors of replicas and agents read from an HTTP request, and how they answer it.
namespace muster::front_end {

[[nodiscard]] api::credentials credentials_of(const os::http_request& request);
[[nodiscard]] api::browser_headers browser_headers_of(const os::http_request& request);

/// Answers in the form of `/api/v1/`.
[[nodiscard]] api::responder json_responder_of(const std::shared_ptr<os::http_exchange>& exchange);

/// Applies the verdict of `api::check_host`. A page that has rebound a name has no token, so a sender with a token
/// passes under any name. It then has no right but the token's.
[[nodiscard]] result<void> pass_host_check(api::credentials& sender, const result<void>& host_check);

}  // namespace muster::front_end
