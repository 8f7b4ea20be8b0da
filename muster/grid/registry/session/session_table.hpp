#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/base/strong.hpp"

namespace muster::grid::registry::session {

/// Identifies a session within this process. An id is never reused, so an id kept after its session has ended cannot
/// reach another session. The id need not be secret: clients call their session through an Ice object with a separate
/// identity.
using session_id = strong<struct session_table_id_tag, std::uint64_t>;

/// Each kind has its own limit on the number of sessions, so that clients cannot lock administrators out.
enum class session_kind : std::uint8_t { client, admin };

inline constexpr std::size_t session_kind_count = 2;

[[nodiscard]] std::string_view to_string(session_kind kind) noexcept;

/// The current state of one session.
struct session_info {
  session_id id;
  session_kind kind{};
  /// The user that the permissions verifier accepted. If the session holds the `update_lock`, others see this name.
  std::string user;
  /// How long the session lives without a keep-alive. With zero, it lives as long as the client's connection.
  duration timeout{};
  instant created_at{};
  instant last_keep_alive{};

  friend bool operator==(const session_info&, const session_info&) = default;
};

struct session_options {
  /// The maximum number of sessions of one kind; `create` refuses more with `limit_exceeded`.
  std::size_t sessions_max_per_kind{10'000};
};

/// The sessions of one replica, and when each of them ends.
///
/// Owned by one strand. The table has no clock and no timer: its owner calls `expire` when `next_deadline` has passed.
/// When a session ends, the owner also removes the session's servants and releases the update lock if the session held
/// it. Memory is proportional to the number of open sessions, no matter how many sessions have ended.
class session_table {
 public:
  explicit session_table(session_options options = {});

  /// Starts a session. Fails with `limit_exceeded` if there are too many sessions of this kind. A timeout of zero or
  /// less means that the session never expires.
  [[nodiscard]] result<session_id> create(session_kind kind, std::string user, duration timeout, instant now);

  /// Restarts the session's timeout. Fails with `not_found` if the session has ended or its time has run out. A late
  /// keep-alive does not revive a session, even if `expire` has not removed it yet.
  [[nodiscard]] result<void> keep_alive(session_id id, instant now);

  /// Ends a session and returns its last state. Fails with `not_found` if it had already ended.
  [[nodiscard]] result<session_info> destroy(session_id id);

  /// Ends every session whose time has run out, and returns them, the longest overdue first. If `is_spared` returns
  /// true for a session, its timeout restarts instead. `is_spared` must not change the table.
  [[nodiscard]] std::vector<session_info> expire(instant now, const std::function<bool(session_id)>& is_spared = {});

  /// When the next session ends unless a keep-alive comes; `instant_never` if no session has a timeout.
  [[nodiscard]] instant next_deadline() const noexcept;

  /// The session, or null if it has ended. The pointer is valid until the next change of the table.
  [[nodiscard]] const session_info* find(session_id id) const noexcept;

  [[nodiscard]] std::size_t size(session_kind kind) const noexcept { return counts_[static_cast<std::size_t>(kind)]; }
  [[nodiscard]] std::size_t size() const noexcept { return sessions_.size(); }

  /// Visits all sessions in the order of their creation.
  template <typename Visit>
  void for_each(Visit&& visit) const {
    for (const auto& [id, session] : sessions_) visit(session);
  }

 private:
  using table = std::map<session_id, session_info>;

  [[nodiscard]] static instant deadline(const session_info& session) noexcept;
  session_info take(table::iterator position);

  session_options options_;
  std::uint64_t last_id_{0};
  table sessions_;
  /// The deadlines of the sessions that have a timeout, the earliest first.
  std::set<std::pair<instant, session_id>> deadlines_;
  std::size_t counts_[session_kind_count]{};
};

}  // namespace muster::grid::registry::session
