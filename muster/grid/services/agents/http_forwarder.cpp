#include "muster/grid/services/agents/http_forwarder.hpp"

#include <algorithm>
#include <chrono>

namespace muster::grid::services::agents {
namespace {

constexpr std::size_t calls_max = 1024;
/// How long a request waits for a replica to become available. It must cover a replica's restart, which includes at
/// least two seconds of waiting for agents.
constexpr duration source_wait_max = std::chrono::seconds{6};
/// The delay before a retry after status 503. A replica that is shutting down rejects requests shortly before it closes
/// its sessions, so an immediate retry would reach it again.
constexpr duration repeat_delay = std::chrono::milliseconds{500};

}  // namespace

void http_forwarder::handle_call(http_call request) {
  const auto id = request.id;
  if (calls_.size() >= calls_max) {
    ready_.answers.emplace_back(
        id, fail(errc::unavailable, "too many requests at this agent are waiting for a replica; try again later"));
    return;
  }
  const bool may_repeat = request.method == "GET";
  calls_.emplace(id, call{std::move(request), may_repeat});
}

void http_forwarder::handle_cancel(std::uint64_t id) {
  if (auto entry = calls_.extract(id)) cancel_at_replica(entry.mapped());
}

void http_forwarder::cancel_at_replica(call& open) {
  const auto link = std::exchange(open.sent_to, std::nullopt);
  if (link && replicas_.has(*link)) ready_.messages.push_back({{*link}, encode(http_cancel{open.request.id})});
}

void http_forwarder::handle_answer(link_id link, http_answer given, instant now) {
  const auto id = given.id;
  const auto found = calls_.find(id);
  if (found == calls_.end() || found->second.sent_to != link) return;
  auto& open = found->second;
  if (std::exchange(open.may_repeat, false) && given.status == 503) {
    open.sent_to.reset();
    open.not_before = now + repeat_delay;
    return;
  }
  if (!given.is_event) calls_.erase(found);
  ready_.answers.emplace_back(id, std::move(given));
}

http_forwarder::ready http_forwarder::poll_ready(instant now) {
  deadline_ = instant_never;
  for (auto next = calls_.begin(); next != calls_.end();) {
    next = advance(next->second, now) ? std::next(next) : calls_.erase(next);
  }
  return std::exchange(ready_, {});
}

bool http_forwarder::advance(call& open, instant now) {
  const auto id = open.request.id;
  if (open.sent_to) {
    // Keep waiting while the replica that got the request responds, even if the agent has since switched to another
    // replica.
    if (replicas_.is_heard(*open.sent_to)) return true;
    cancel_at_replica(open);
    if (!std::exchange(open.may_repeat, false)) {
      ready_.answers.emplace_back(
          id, fail(errc::outcome_unknown,
                   "the replica has not answered this agent, so the request may or may not have taken effect"));
      return false;
    }
  }
  if (now < open.not_before) {
    deadline_ = std::min(deadline_, open.not_before);
    return true;
  }
  if (replicas_.is_source_heard()) {
    open.sent_to = replicas_.source();
    ready_.messages.push_back({{*open.sent_to}, encode(open.request)});
    open.request.body = {};
    return true;
  }
  if (const auto end = replicas_.last_contact() + source_wait_max; now < end) {
    deadline_ = std::min(deadline_, end);
    return true;
  }
  ready_.answers.emplace_back(id, fail(errc::unavailable, "this agent reaches no replica; `muster status` says why"));
  return false;
}

}  // namespace muster::grid::services::agents
