#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "muster/base/event.hpp"
#include "muster/grid/front_end/api/routes.hpp"
#include "muster/os/strand.hpp"

namespace muster::grid::front_end {

inline constexpr std::size_t first_token_bytes_max = 512;

/// Parses the content of the file with the grid's first admin token, which must be one word of at least 32 ASCII
/// characters.
[[nodiscard]] std::optional<std::string> parse_first_token(std::string_view text);

[[nodiscard]] result<std::string> read_or_create_token(const std::string& file);

/// Whether this master must store an admin token: its database has no tokens at all, or was just restored and lacks the
/// token in `file`.
[[nodiscard]] bool needs_first_token(const registry::published_state& state, const std::string& file);

/// Creates the first admin token when this replica is master of a database without tokens. A restored database gets an
/// additional token if it does not know the operator's. The token is written to `backend::first_token_file` before its
/// hash is proposed, so a crash cannot lose it.
///
/// It runs on `strand`, which must stop before this object is destroyed.
class first_token {
 public:
  first_token(const api::backend& replica, os::strand& strand, event_log& log)
      : replica_{replica}, strand_{strand}, log_{log} {}

  /// Starts trying to store the grid's first admin token, unless no file is configured. Any thread may call it.
  void start();

 private:
  void attempt();
  void handle_outcome(const result<void>& outcome);
  void attempt_in(duration delay);

  const api::backend& replica_;
  os::strand& strand_;
  event_log& log_;
  const instant started_at_{strand_.now()};
  std::string name_;  ///< the name of the additional token, if a restored database needs one
  std::string logged_failure_;
};

}  // namespace muster::grid::front_end
