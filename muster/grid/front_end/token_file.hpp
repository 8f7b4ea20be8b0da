#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/front_end/api/access.hpp"

namespace muster::front_end {

[[nodiscard]] result<api::token_table> read_tokens(const std::string& path);

/// Appends, so that the file keeps its owner and its mode. A hash is no secret, and the replica's user must read it.
[[nodiscard]] result<void> append_token_line(const std::string& path, std::string line);

/// The file of `Muster.Registry.Http.Tokens`, as it is now. While it cannot be read, no token is valid: the edit that
/// broke it may have revoked one.
class token_file {
 public:
  /// An empty path means that there are no tokens.
  token_file(std::string path, event_log& log) : path_{std::move(path)}, log_{log} {}

  /// Reads the file again if it has changed.
  void refresh();
  [[nodiscard]] std::optional<api::principal> owner_of(std::string_view hash) const;

 private:
  const std::string path_;
  event_log& log_;
  std::array<std::int64_t, 4> stamp_{};
  std::string failure_;  ///< of the last reading
  api::token_table tokens_;
};

}  // namespace muster::front_end
