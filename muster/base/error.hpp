#pragma once

#include <string>
#include <string_view>

namespace muster {

/// Why an operation failed. A code exists only if some caller handles it differently from the other codes.
enum class errc {
  invalid_argument,   ///< the caller's input is malformed; the message names the input and the allowed values
  not_found,          ///< the named item does not exist
  already_exists,     ///< the item to create already exists
  conflict,           ///< the input is well formed but contradicts the present state
  locked,             ///< another session holds the exclusive lock; the message names the holder
  permission_denied,  ///< the caller may not do this
  not_master,         ///< this replica does not accept changes; nothing was changed
  unavailable,        ///< a peer that is needed cannot be reached; nothing was changed
  timed_out,          ///< the timeout expired before the operation had any effect
  outcome_unknown,    ///< the operation may or may not have taken effect
  limit_exceeded,     ///< a limit of this process was reached; the message names it
  storage_full,       ///< the disk or the database's memory map is full; nothing was changed
  io_error,           ///< the storage failed; its state is unknown, so the process has to end
  corrupt,            ///< stored or received bytes are damaged
  incompatible,       ///< the data or the peer has a different version, database or history
  unsupported,        ///< a known feature that this version does not offer
};

[[nodiscard]] std::string_view to_string(errc code) noexcept;

/// A failure. Callers decide by the code. The message is one sentence for people: it says what is wrong, where, and
/// what is allowed.
struct error {
  errc code{};
  std::string message;

  friend bool operator==(const error&, const error&) = default;
};

}  // namespace muster
