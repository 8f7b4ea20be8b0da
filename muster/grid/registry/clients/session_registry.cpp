#include "muster/grid/registry/clients/session_registry.hpp"

#include <memory>
#include <utility>
#include <vector>

namespace muster::grid::registry {
namespace {

daemon::metrics::session_kind metric_label_of(session::session_kind kind) {
  return kind == session::session_kind::admin ? daemon::metrics::session_kind::admin
                                              : daemon::metrics::session_kind::client;
}

bool has_lost_token(const session_registry::request& login, const catalog::token_map& tokens) {
  const auto* token = tokens.get(login.token_hash);
  return !login.token_hash.empty() && (token == nullptr || token->content.right != "admin");
}

}  // namespace

session_registry::session_registry(executor& strand, daemon::metrics::registry_metrics& metrics,
                                   session::session_options options)
    : strand_{strand}, metrics_{metrics}, table_{options} {}

void session_registry::create(request new_request, create_done answer) {
  auto shared_answer = std::make_shared<create_done>(std::move(answer));
  auto posted = strand_.try_post([this, new_request = std::move(new_request), shared_answer]() mutable {
    if (is_closed_) {
      (*shared_answer)(
          fail(errc::unavailable, "this replica is shutting down and accepts no more sessions: use another one"));
      return;
    }
    const auto kind = new_request.kind;
    const auto id = table_.create(kind, new_request.user, new_request.timeout, strand_.now());
    if (id) {
      // The token may have been removed since the dispatch thread has accepted it.
      if (checked_tokens_ && has_lost_token(new_request, *checked_tokens_)) checked_tokens_.reset();
      requests_.emplace(id->value(), std::move(new_request));
      metrics_.sessions[metric_label_of(kind)].set_count(table_.size(kind));
    }
    (*shared_answer)(id);
  });
  if (!posted) (*shared_answer)(fail(std::move(posted).error()));
}

void session_registry::keep_alive(session::session_id id, done answer) {
  auto shared_answer = std::make_shared<done>(std::move(answer));
  auto posted = strand_.try_post([this, id, shared_answer] {
    const auto now = strand_.now();
    // Call `tick` first, which restarts the expired timeouts of sessions that have an `on_timeout` callback. Such
    // sessions must outlive a timeout, but the table would reject their late keep-alive.
    tick(now);
    (*shared_answer)(table_.keep_alive(id, now));
  });
  if (!posted) (*shared_answer)(std::move(posted));
}

void session_registry::renew(std::vector<session::session_id> ids) {
  strand_.post([this, ids = std::move(ids), now = strand_.now()] {
    for (const auto id : ids) (void)table_.keep_alive(id, now);
  });
}

void session_registry::destroy(session::session_id id, done answer) {
  // Use `post`, which ignores the queue limit, instead of `try_post`: even an overloaded replica should end sessions,
  // because that frees memory.
  auto shared_answer = std::make_shared<done>(std::move(answer));
  const bool posted = strand_.post([this, id, shared_answer] {
    auto info = table_.destroy(id);
    if (info) handle_ended(*info);
    (*shared_answer)(info ? result<void>{} : fail(std::move(info).error()));
  });
  if (!posted) (*shared_answer)({});  // the strand has shut down, so report that the session has ended
}

void session_registry::acquire_lock(session::session_id id, lock_done answer) {
  strand_.post([this, id, answer = std::move(answer)] {
    const auto* info = table_.find(id);
    // An ended session must not take the lock: nothing would release it.
    answer(info != nullptr ? lock_.acquire(id, info->user) : std::unexpected{session::access_denied{}});
  });
}

void session_registry::release_lock(session::session_id id, lock_done answer) {
  strand_.post([this, id, answer = std::move(answer)] { answer(lock_.release(id)); });
}

void session_registry::when_not_locked(session::session_id id, task on_allowed,
                                       std::function<void(session::access_denied)> on_denied) {
  strand_.post([this, id, on_allowed = std::move(on_allowed), on_denied = std::move(on_denied)]() mutable {
    if (auto outcome = lock_.check(id); !outcome) {
      on_denied(std::move(outcome).error());
      return;
    }
    on_allowed();
  });
}

void session_registry::list(std::function<void(const std::vector<session::session_info>&)> answer) {
  strand_.post([this, answer = std::move(answer)] {
    std::vector<session::session_info> all;
    table_.for_each([&](const session::session_info& session) { all.push_back(session); });
    answer(all);
  });
}

void session_registry::tick(instant now) {
  const auto survives_timeout = [this](session::session_id id) {
    const auto& on_timeout = requests_.at(id.value()).on_timeout;
    if (on_timeout) on_timeout();
    return static_cast<bool>(on_timeout);
  };
  for (const auto& session : table_.expire(now, survives_timeout)) handle_ended(session);
}

void session_registry::follow_tokens(const catalog::token_map& tokens) {
  if (checked_tokens_ && checked_tokens_->is_same_as(tokens)) return;
  checked_tokens_ = tokens;
  end_if([&](const request& login) { return has_lost_token(login, tokens); });
}

void session_registry::close() {
  is_closed_ = true;
  end_if([](const request&) { return true; });
}

void session_registry::end_if(const std::function<bool(const request&)>& must_end) {
  std::vector<session::session_id> ids;
  table_.for_each([&](const session::session_info& session) {
    if (must_end(requests_.at(session.id.value()))) ids.push_back(session.id);
  });
  for (const auto id : ids) {
    if (const auto info = table_.destroy(id)) handle_ended(*info);
  }
}

void session_registry::handle_ended(const session::session_info& session) {
  lock_.session_ended(session.id);
  metrics_.sessions[metric_label_of(session.kind)].set_count(table_.size(session.kind));
  const auto found = requests_.find(session.id.value());
  if (found == requests_.end()) return;
  auto on_ended = std::move(found->second.on_ended);
  requests_.erase(found);
  if (on_ended) on_ended();
}

}  // namespace muster::grid::registry
