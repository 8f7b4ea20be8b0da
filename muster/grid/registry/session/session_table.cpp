#include "muster/grid/registry/session/session_table.hpp"

#include <algorithm>

#include "muster/base/invariant.hpp"

namespace muster::grid::registry::session {

std::string_view to_string(session_kind kind) noexcept {
  switch (kind) {
    case session_kind::client: return "client";
    case session_kind::admin: return "administrative";
  }
  return "unknown";
}

session_table::session_table(session_options options) : options_{options} {}

instant session_table::deadline(const session_info& session) noexcept {
  if (session.timeout == duration::zero()) return instant_never;
  // If adding the timeout would overflow, the session never expires.
  if (session.timeout > instant_never - session.last_keep_alive) return instant_never;
  return session.last_keep_alive + session.timeout;
}

result<session_id> session_table::create(session_kind kind, std::string user, duration timeout, instant now) {
  auto& count = counts_[static_cast<std::size_t>(kind)];
  if (count >= options_.sessions_max_per_kind) {
    return fail(errc::limit_exceeded,
                "this replica has {} {} sessions, which is its limit: close one, or use another replica", count,
                to_string(kind));
  }
  session_info session;
  session.id = session_id{++last_id_};
  session.kind = kind;
  session.user = std::move(user);
  session.timeout = std::max(timeout, duration::zero());
  session.created_at = now;
  session.last_keep_alive = now;

  const session_id id = session.id;
  if (const instant expiry = deadline(session); expiry != instant_never) deadlines_.emplace(expiry, id);
  sessions_.emplace_hint(sessions_.end(), id, std::move(session));
  ++count;
  return id;
}

result<void> session_table::keep_alive(session_id id, instant now) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return fail(errc::not_found, "the session has ended");
  session_info& session = found->second;

  const instant old_deadline = deadline(session);
  if (old_deadline <= now) return fail(errc::not_found, "the session has ended: no keep-alive came in time");
  // Concurrent keep-alives may arrive out of order: an older one must not shorten the session.
  session.last_keep_alive = std::max(session.last_keep_alive, now);
  const instant new_deadline = deadline(session);
  if (new_deadline == old_deadline) return {};

  // Moves the existing element of `deadlines_`, so that a keep-alive allocates nothing.
  auto element = deadlines_.extract({old_deadline, id});
  MUSTER_INVARIANT(!element.empty(), "each session with a timeout has a deadline");
  if (new_deadline != instant_never) {
    element.value().first = new_deadline;
    deadlines_.insert(std::move(element));
  }
  return {};
}

session_info session_table::take(table::iterator position) {
  session_info session = std::move(position->second);
  sessions_.erase(position);
  if (const instant expiry = deadline(session); expiry != instant_never) deadlines_.erase({expiry, session.id});
  --counts_[static_cast<std::size_t>(session.kind)];
  return session;
}

result<session_info> session_table::destroy(session_id id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return fail(errc::not_found, "the session has ended");
  return take(found);
}

std::vector<session_info> session_table::expire(instant now, const std::function<bool(session_id)>& is_spared) {
  std::vector<session_info> ended;
  while (!deadlines_.empty() && deadlines_.begin()->first <= now) {
    const auto found = sessions_.find(deadlines_.begin()->second);
    MUSTER_INVARIANT(found != sessions_.end(), "each deadline belongs to a session");
    if (is_spared && is_spared(found->first)) {
      deadlines_.erase(deadlines_.begin());
      found->second.last_keep_alive = now;
      deadlines_.emplace(deadline(found->second), found->first);
    } else {
      ended.push_back(take(found));
    }
  }
  return ended;
}

instant session_table::next_deadline() const noexcept {
  return deadlines_.empty() ? instant_never : deadlines_.begin()->first;
}

const session_info* session_table::find(session_id id) const noexcept {
  const auto found = sessions_.find(id);
  return found == sessions_.end() ? nullptr : &found->second;
}

}  // namespace muster::grid::registry::session
