#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <boost/unordered/unordered_flat_map.hpp>

#include "muster/base/executor.hpp"
#include "muster/grid/catalog/tokens.hpp"
#include "muster/grid/daemon/metrics/registry_metrics.hpp"
#include "muster/grid/registry/session/session_table.hpp"
#include "muster/grid/registry/session/update_lock.hpp"

namespace muster::grid::registry {

/// The client and administrative sessions of this replica, and the lock that `AdminSession::startUpdate` takes.
/// Servants call this class from any thread. The strand performs the calls in order and runs their callbacks.
///
/// A session ends exactly once: its owner destroys it, its connection closes, its time runs out, its token is
/// removed, or the replica shuts down. The strand then calls `request::on_ended`.
class session_registry {
 public:
  using create_done = std::function<void(result<session::session_id>)>;
  using done = std::function<void(result<void>)>;
  using lock_done = std::function<void(session::update_lock::outcome)>;

  session_registry(executor& strand, daemon::metrics::registry_metrics& metrics, session::session_options options);

  struct request {
    session::session_kind kind{};
    std::string user;
    duration timeout{};  ///< zero: the session lives as long as its connection
    std::function<void()> on_ended;
    /// If set, a timeout does not end the session. Instead this function is called, and the timeout starts again.
    std::function<void()> on_timeout{};
    std::string token_hash{};  ///< set if the user has logged in with an administrator's token
  };

  /// Creates a session. Fails with `limit_exceeded` if this replica has too many sessions. `answer` always runs before
  /// `on_ended`.
  void create(request new_request, create_done answer);
  /// Restarts the session's timeout. Fails with `not_found` if the session has ended.
  void keep_alive(session::session_id id, done answer);
  /// Like `keep_alive`, for several sessions and without an answer.
  void renew(std::vector<session::session_id> ids);
  /// Ends a session. Fails with `not_found` if the session has already ended.
  void destroy(session::session_id id, done answer);

  void acquire_lock(session::session_id id, lock_done answer);
  void release_lock(session::session_id id, lock_done answer);
  /// Runs `on_allowed` on the strand, or `on_denied` if another session holds the lock. A change that `on_allowed`
  /// proposes may still be in progress when another session acquires the lock; `replica_runtime::barrier` waits for it.
  void when_not_locked(session::session_id id, task on_allowed, std::function<void(session::access_denied)> on_denied);
  /// Passes all sessions to `answer`, the oldest first.
  void list(std::function<void(const std::vector<session::session_info>&)> answer);
  /// Fails if another session holds the lock. Call it only on the strand.
  [[nodiscard]] session::update_lock::outcome check_lock(session::session_id id) const { return lock_.check(id); }

  // Handles the sessions' timeouts. `registry::replica_runtime` calls this and the following functions on the strand.
  void tick(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return table_.next_deadline(); }
  [[nodiscard]] bool is_open(session::session_id id) const noexcept { return table_.find(id) != nullptr; }
  /// Ends each session whose token is not among `tokens`, or has lost the right `admin`.
  void follow_tokens(const catalog::token_map& tokens);
  /// Ends all sessions and refuses new ones.
  void close();
  [[nodiscard]] instant now() const { return strand_.now(); }

 private:
  void end_if(const std::function<bool(const request&)>& must_end);
  void handle_ended(const session::session_info& session);

  executor& strand_;
  daemon::metrics::registry_metrics& metrics_;
  session::session_table table_;
  session::update_lock lock_;
  boost::unordered_flat_map<std::uint64_t, request> requests_;  ///< the arguments of `create`, by session id
  std::optional<catalog::token_map> checked_tokens_;  ///< the tokens against which all sessions have been checked
  bool is_closed_{false};
};

}  // namespace muster::grid::registry
