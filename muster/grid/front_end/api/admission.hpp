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
namespace muster::api {

enum class front_end_kind : std::uint8_t {
  /// Credentials that are given must be valid, and may be a login.
  replica,
  /// As with Consul without ACLs, programs on the machine may register, and credentials are ignored where none are
  /// needed.
  agent,
};

struct admission_rules {
  front_end_kind kind{front_end_kind::replica};
  right anonymous{right::none};  ///< the right of any sender without credentials
  host_rules hosts{};
  /// At an agent, the right of a local sender without credentials.
  right local{right::register_services};
  std::vector<config::host_and_port> listeners{};  ///< an agent's, for HTTP and HTTPS
};

/// Refuses a page of another origin. Otherwise it fills in the sender's `granted` and `foreign_host`.
[[nodiscard]] result<credentials> screen(const admission_rules& rules, credentials sender,
                                         const browser_headers& headers, bool uses_tls);

/// The error is the answer to send.
using admission = tl::expected<principal, response>;

struct verdict {
  api::admission admission;
  /// Set if the refusal's only reason is that these credentials are no known token. They may be a login, or a guess.
  std::optional<authorization> unknown{};
};

/// Returns nothing for an unknown token. Fails while the tokens are not known.
using token_finder = std::function<result<std::optional<principal>>(std::string_view token)>;

[[nodiscard]] verdict judge(const admission_rules& rules, const credentials& sender, right needed,
                            const token_finder& find_token);

}  // namespace muster::api
