#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/grid/front_end/api/access.hpp"

namespace muster::grid::front_end {

[[nodiscard]] result<api::token_table> read_tokens(const std::string& path);

/// Adds a line to the token file. It appends in place, so that the file keeps its owner and mode. A new file is
/// readable by all users, because hashes are not secret and the replica's user must read them.
[[nodiscard]] result<void> append_token_line(const std::string& path, std::string line);

/// Tracks the tokens in the file that `Muster.Registry.Http.Tokens` names. While it cannot be read, none of them is
/// valid: the edit that broke it may have revoked one.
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
  std::string failure_;  ///< the error of the last read; empty after a success
  api::token_table tokens_;
};

}  // namespace muster::grid::front_end
