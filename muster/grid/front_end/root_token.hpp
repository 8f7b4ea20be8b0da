#pragma once

#include <string>
#include <string_view>

#include "muster/grid/front_end/api/routes.hpp"

namespace muster::grid::front_end {

/// The name of the root token's file. It is in the same directory as the first token's file.
inline constexpr std::string_view root_token_name = "root-token";

/// A secret that proves that the caller is root, or the agent's user, on a server agent's machine. A user who can read
/// it can also read the agent's key and database. It is valid only from loopback, and only for the routes that are
/// marked with `admits_root`.
class root_token {
 public:
  /// Reads the token's file, and creates it if necessary. Only a server agent has a root token.
  root_token(const api::backend& replica, event_log& log);

  [[nodiscard]] bool is_shown_by(const api::credentials& sender) const;

 private:
  std::string hash_;
};

}  // namespace muster::grid::front_end
