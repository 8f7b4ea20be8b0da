#pragma once

#include <string>
#include <string_view>

#include "muster/grid/front_end/api/routes.hpp"

namespace muster::front_end {

/// The file lies beside that of the first token.
inline constexpr std::string_view root_token_name = "root-token";

/// A secret by which root, or the user of a server agent, proves to be on that machine. A user who can read it can also
/// read the agent's key and its database. It counts only from loopback, and only for `route_needs::admits_root`.
class root_token {
 public:
  /// Makes the file if necessary. A replica without an agent has none.
  root_token(const api::backend& replica, event_log& log);

  [[nodiscard]] bool is_shown_by(const api::credentials& sender) const;

 private:
  std::string hash_;
};

}  // namespace muster::front_end
