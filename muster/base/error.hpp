#pragma once

#include <string>
#include <string_view>

namespace muster {

/// Why an operation failed. Add a new code only if some caller must handle it differently from the existing ones.
enum class errc {
  invalid_argument,   ///< the caller's input is malformed; the message names the input and the allowed values
  not_found,          ///< the named item does not exist
  already_exists,     ///< the item to create already exists
  conflict,           ///< the input is well formed but contradicts the present state
  locked,             ///< another session or process holds an exclusive lock; the message names the holder
  permission_denied,  ///< the caller may not do this
  not_master,         ///< this registry replica is a slave or otherwise refuses changes; nothing was changed
  unavailable,        ///< a peer that is needed cannot be reached; nothing was changed
  timed_out,          ///< the timeout expired before the operation had any effect
  outcome_unknown,    ///< the operation may or may not have taken effect
  limit_exceeded,     ///< a limit of this process was reached; the message names it
  storage_full,       ///< the disk or the database's memory map is full; nothing was changed
  io_error,           ///< I/O failed; a failed database write leaves an unknown state, so the process has to end
  corrupt,            ///< stored or received bytes are damaged
  incompatible,       ///< the data or the peer uses a version, format or message type that does not match
  unsupported,        ///< this version of Muster recognises the feature but does not offer it
};

[[nodiscard]] std::string_view to_string(errc code) noexcept;

/// A failure. Programs branch on `code`. `message` is one sentence for people: it says what is wrong, where, and what
/// is allowed.
struct error {
  errc code{};
  std::string message;

  friend bool operator==(const error&, const error&) = default;
};

}  // namespace muster
