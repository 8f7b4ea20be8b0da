#pragma once

#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "muster/base/streamed.hpp"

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
  unavailable,        ///< a required peer is unreachable; nothing was changed, but an ask may have been handled
  timed_out,          ///< the timeout expired; nothing was changed, but an ask may have been handled
  outcome_unknown,    ///< the operation may or may not have taken effect
  limit_exceeded,     ///< a limit of this process was reached; the message names it
  storage_full,       ///< the disk or the database's memory map is full; nothing was changed
  io_error,           ///< I/O failed; a failed database write leaves an unknown state, so the process must exit
  corrupt,            ///< stored or received bytes are corrupt or malformed
  incompatible,       ///< the data or the peer uses a version, format or message type that does not match
  unsupported,        ///< this version of Muster recognises the feature but does not offer it
};

[[nodiscard]] std::string_view to_string(errc code) noexcept;

/// A failure. Programs branch on `code`. `message` is one sentence for people: it says what is wrong, where, and what
/// is allowed.
struct error {
  errc code{};
  std::string message;
  bool has_reached_no_handler{false};  ///< internal: true if a retry is safe; read it with `is_safe_to_repeat`

  friend bool operator==(const error& left, const error& right) noexcept {
    return left.code == right.code && left.message == right.message;
  }

  /// Prints the message.
  friend std::ostream& operator<<(std::ostream& out, printing::streamed<error> failure);

  /// Supports structured bindings: `auto [code, message] = failure`.
  template <std::size_t Index>
  [[nodiscard]] auto&& get(this auto&& self) noexcept {
    return std::forward_like<decltype(self)>(std::get<Index>(std::tie(self.code, self.message)));
  }
};

/// True if a failed `ask` or `try_tell` is safe to retry, because its message certainly reached no handler. False if a
/// handler may have seen the message, as after most timeouts, and for an error that a handler returned or passed on.
/// The error code alone does not show whether a retry is safe.
[[nodiscard]] inline bool is_safe_to_repeat(const error& failure) noexcept { return failure.has_reached_no_handler; }

}  // namespace muster

std::ostream& operator<<(std::ostream& out, muster::printing::streamed<muster::errc> code);

template <>
struct std::tuple_size<muster::error> : std::integral_constant<std::size_t, 2> {};
template <std::size_t Index>
struct std::tuple_element<Index, muster::error> : std::tuple_element<Index, std::tuple<muster::errc, std::string>> {};
