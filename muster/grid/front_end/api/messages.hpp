#pragma once

#include <functional>
#include <optional>
#include <string>

#include "muster/base/result.hpp"
#include "muster/grid/front_end/api/access.hpp"

/// The requests of operators, as paths below `/api/v1/` with answers in JSON. A front end authenticates the caller, and
/// passes the request to a replica.
namespace muster::grid::front_end::api {

struct request {
  std::string method;
  std::string target;  ///< path and query, with percent escapes
  std::string body{};
};

struct response {
  unsigned status{200};  ///< as in HTTP
  std::string body;      ///< on failure `{"error": SENTENCE, "code": CODE}`
};

/// The value of the field `reason` in the error for a grid that is already bootstrapped. The field `code` cannot
/// identify this case, because it is `conflict` for other rejected bootstraps too.
inline constexpr const char* already_bootstrapped = "already_bootstrapped";

/// The maximum number of changes in one request to `/api/v1/changes/batch`.
inline constexpr std::size_t batch_changes_max = 500;

/// Receives the response to a request. It is called once, on any thread.
using responder = std::function<void(response)>;

/// Converts an error to a JSON response. If `status` is 0, the HTTP status is derived from the error's code.
[[nodiscard]] response to_response(const error& cause, unsigned status = 0);

/// What an HTTP request says about its sender.
struct credentials {
  std::string authorization{};  ///< the value of the `Authorization` header
  std::string address{};        ///< the sender's IP address, without the port
  bool is_local{false};         ///< from loopback, and not through a proxy
  bool is_proxied{false};
  right granted{right::none};      ///< the right that the receiving agent grants; a replica ignores it with credentials
  std::string replica{};           ///< the replica that took the change, if the sender runs on its machine
  bool is_on_this_machine{false};  ///< from loopback or another address of this machine, and not through a proxy
  /// Set if the `Host` header is not an accepted name for this server. The request is then rejected with this error,
  /// unless it has a bearer token. In that case the sender has only that token's right.
  std::optional<error> foreign_host{};
  bool is_root{false};       ///< the sender has presented the `front_end::root_token` of `replica`
  bool renews_check{false};  ///< the request may report that a TTL check passes, and can do nothing but report
};

/// Forwards a request to another replica, usually a change from a slave to the master. It must not block.
using forwarder = std::function<void(const credentials&, const request&, const responder&)>;

}  // namespace muster::grid::front_end::api
