#pragma once

#include <functional>
#include <optional>
#include <string>

#include "muster/base/result.hpp"
#include "muster/grid/front_end/api/access.hpp"

/// The requests of operators, as paths below `/api/v1/` with answers in JSON. A front end authenticates the caller, and
/// passes the request to a replica.
namespace muster::api {

struct request {
  std::string method;
  std::string target;  ///< path and query, with percent escapes
  std::string body{};
};

struct response {
  unsigned status{200};  ///< as in HTTP
  std::string body;      ///< on failure `{"error": SENTENCE, "code": CODE}`
};

/// The member `reason` of the error for a second bootstrap. Its `code` is `conflict`, as for any other obstacle.
inline constexpr const char* already_bootstrapped = "already_bootstrapped";

/// The limit of `/api/v1/changes/batch`.
inline constexpr std::size_t batch_changes_max = 500;

/// Called once, on any thread.
using responder = std::function<void(response)>;

/// Without a `status`, it follows from the error's code.
[[nodiscard]] response to_response(const error& cause, unsigned status = 0);

/// What an HTTP request says about its sender.
struct credentials {
  std::string authorization{};  ///< the header's value
  std::string address{};        ///< without the port
  bool is_local{false};         ///< from loopback, and not through a proxy
  bool is_proxied{false};
  right granted{right::none};      ///< by the agent that took the request; it counts only without `authorization`
  std::string replica{};           ///< the slave that took the request, if the sender runs on its machine
  bool is_on_this_machine{false};  ///< from loopback or another address of this machine, and not through a proxy
  /// Why the header `Host` is refused, if it is. The sender then needs a bearer token, and has no right but that
  /// token's.
  std::optional<error> foreign_host{};
  bool is_root{false};  ///< the sender has presented the `front_end::root_token` of `replica`
};

/// Carries a change from a slave to the master. It must not block.
using forwarder = std::function<void(const credentials&, const request&, const responder&)>;

}  // namespace muster::api
