#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "muster/grid/daemon/settings/host_port.hpp"
#include "muster/grid/front_end/api/access.hpp"
#include "muster/grid/front_end/api/messages.hpp"

/// The admission policy for HTTP requests at replicas and agents (docs/reference/access.md). A front end calls `screen`
/// when the header has arrived, and `judge` once it knows which right the request needs. Both are thread-safe.
namespace muster::grid::front_end::api {

enum class front_end_kind : std::uint8_t {
  /// A replica accepts a login or a token. If credentials are given, they must be valid.
  replica,
  /// An agent acts like Consul without ACLs: programs on its machine may register, and credentials are ignored where
  /// none are needed.
  agent,
};

struct admission_rules {
  front_end_kind kind{front_end_kind::replica};
  right anonymous{right::none};  ///< the right of any sender without credentials
  host_rules hosts{};
  /// At an agent, the right of a local sender without credentials.
  right local{right::register_services};
  std::vector<daemon::host_and_port> listeners{};  ///< the addresses at which an agent serves HTTP and HTTPS
  /// Whether a server agent requires tokens. No agent then gives a right to a sender without one. Thread-safe.
  std::function<bool()> grid_requires_token{[] { return false; }};
};

/// Rejects a cross-origin request from a browser. Otherwise returns the sender with any error about its `Host` header
/// (`foreign_host`). At an agent, if there is no such error, it also sets the sender's right without credentials
/// (`granted`).
[[nodiscard]] result<credentials> screen(const admission_rules& rules, credentials sender,
                                         const browser_headers& headers, bool uses_tls);

/// The admitted caller, or the HTTP response that rejects the request.
using admission = std::expected<principal, response>;

struct verdict {
  api::admission admission;
  /// The credentials, if they were rejected only because they match no token. They may still be a valid password login,
  /// or an attempt to guess a secret.
  std::optional<authorization> unknown{};
};

/// Looks up a token's owner. Returns nullopt for an unknown token, and fails if the list of tokens is not available
/// yet.
using token_finder = std::function<result<std::optional<principal>>(std::string_view token)>;

[[nodiscard]] verdict judge(const admission_rules& rules, const credentials& sender, right needed,
                            const token_finder& find_token);

}  // namespace muster::grid::front_end::api
