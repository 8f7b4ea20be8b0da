#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "muster/base/error.hpp"
#include "muster/grid/registry/session/session_table.hpp"

namespace muster::grid::registry::session {

/// Why a session may not take the lock, release it, or change applications.
struct access_denied {
  /// True if another session holds the lock; false if the lock is free.
  bool is_held{};
  /// The user whose session holds the lock, for `IceGrid::AccessDeniedException`. A user's name may be empty.
  std::string holder;

  /// The denial as an error with the code `locked` and a message.
  [[nodiscard]] error as_error() const;

  friend bool operator==(const access_denied&, const access_denied&) = default;
};

/// The lock with which one administrative session keeps all others from changing the deployed applications
/// (`startUpdate` and `finishUpdate` of `IceGrid::AdminSession`).
///
/// Owned by the strand that owns the sessions. The strand calls `session_ended` for every session that ends, for any
/// reason. The lock is not replicated, because only the master accepts changes.
class update_lock {
 public:
  using outcome = std::expected<void, access_denied>;

  /// Takes the lock for a session. Taking it again has no effect. Denied while another session holds it.
  [[nodiscard]] outcome acquire(session_id session, std::string_view user);

  /// Releases the lock. Denied unless this session holds it; the error names the holder, if any.
  [[nodiscard]] outcome release(session_id session);

  /// Succeeds if `session` may change applications: the lock is free, or `session` holds it.
  [[nodiscard]] outcome check(session_id session) const;

  /// Frees the lock if this session held it.
  void session_ended(session_id session) noexcept;

  /// The user whose session holds the lock; nothing if the lock is free.
  [[nodiscard]] std::optional<std::string_view> holder() const noexcept;

 private:
  [[nodiscard]] std::unexpected<access_denied> denied() const;

  session_id session_{};  // zero if the lock is free; session ids start at 1
  std::string user_;
};

}  // namespace muster::grid::registry::session
