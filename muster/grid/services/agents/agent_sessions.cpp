#include "muster/grid/services/agents/agent_sessions.hpp"

#include <algorithm>
#include <chrono>
#include "muster/base/overloaded.hpp"

namespace muster::grid::services::agents {
namespace {

/// The minimum time between two broadcasts of the replica's agent count (`replica_summary`). A broadcast for every
/// agent that connects would cause too much traffic.
constexpr duration replica_summary_interval = std::chrono::seconds{1};
/// How long a replica must stay stale before the agents are notified. The delay hides the moment of staleness that
/// every change of the master causes.
constexpr duration staleness_delay = std::chrono::seconds{1};
/// A grid within these limits counts as small: sending each change to each agent is cheap, so agents may subscribe to
/// all services.
constexpr std::size_t small_grid_agents_max = 100;
constexpr std::size_t small_grid_instances_max = 1000;

bool has_few_instances(const services::view& view) {
  if (view.by_name.size() > small_grid_instances_max) return false;
  std::size_t count = 0;
  for (const auto& service : view.by_name) count += service.value.instances.size();
  return count <= small_grid_instances_max;
}

}  // namespace

void agent_sessions::handle_serving(bool is_new_grid, instant now, instant old_sessions_end,
                                    std::set<std::string> expected) {
  if (accepts_agents_ && !is_new_grid) reports_.await_agents({std::max(now, old_sessions_end), std::move(expected)});
}

void agent_sessions::handle_staleness(bool is_stale, instant now) {
  stale_from_ = is_stale ? std::min(stale_from_, now + staleness_delay) : instant_never;
}

void agent_sessions::handle_session(const session_event& happened, instant now) {
  using enum session_event::kind;
  const auto& agent = happened.peer;
  if (happened.what == data) sessions_.try_emplace(agent, session{happened.link});
  const auto found = sessions_.find(agent);
  if (found == sessions_.end()) return;  // the peer is a standalone node, not an agent
  auto& from = found->second;
  if (happened.what == closed) {
    if (!from.is_rejected) end_session(agent, from, now);
    sessions_.erase(found);
  } else if (from.is_rejected) {
    return;
  } else if (happened.what != data) {
    reports_.handle_silence(agent, happened.what == silent, now);
  } else if (const auto received = receive(agent, from, happened.content, now); !received) {
    const auto& reason = received.error().message;
    ready_.events.push_back(event{severity::warning, "agent_refused"}.with("node", agent).with("message", reason));
    ready_.messages.push_back({{from.link}, encode(rejection{reason})});
    end_session(agent, from, now);
    from.is_rejected = true;
  }
}

result<void> agent_sessions::receive(const std::string& agent, session& from, byte_view content, instant now) {
  if (!accepts_agents_) {
    return fail(errc::permission_denied, "the replica accepts no agents; set Muster.Registry.Agents=1 on it");
  }
  auto message = decode_from_agent(content);
  if (!message) return fail(message.error());
  const auto link = from.link;
  if (!std::exchange(from.has_reported, true)) {
    const auto* first = std::get_if<versioned_report>(&*message);
    if (first == nullptr || !first->report.is_whole) {
      return fail(errc::invalid_argument,
                  "the agent's first message is not a full report of its state; check that the agent and the replica "
                  "run compatible versions of Muster");
    }
    newcomers_.push_back(link);
  }
  result<void> outcome;
  std::visit(overloaded{
                 [](machine_report& /*sent only inside a `versioned_report`*/) {},
                 [&](versioned_report& report) { outcome = reports_.handle_report(agent, std::move(report), now); },
                 [&](live_agents_request&) {
                   ready_.messages.push_back({{link}, encode(live_agents{reports_.names_heard()})});
                 },
                 [&](leave_notice&) { reports_.handle_leave_notice(agent); },
                 [&](http_call& call) { ready_.forwarded.push_back({link, std::move(call)}); },
                 [&](http_cancel& cancel) { ready_.forwarded.push_back({link, cancel}); },
                 [&](wake_request& wanted) { ready_.wakes.push_back(std::move(wanted)); },
                 [&](auto& request) { feed_.handle(link, request); },
             },
             *message);
  return outcome;
}

void agent_sessions::end_session(const std::string& agent, const session& ended, instant now) {
  reports_.handle_closed(agent, now);
  feed_.forget(ended.link);
  std::erase(newcomers_, ended.link);
  ready_.forwarded.push_back({ended.link, http_cancel{}});
}

agent_sessions::ready agent_sessions::poll_ready(const services::view& view, bool knows_services,
                                                 const grid_facts& facts, instant now) {
  for (auto& entry : reports_.poll_events()) ready_.events.push_back(std::move(entry));
  ready_.presence = reports_.poll_presence();
  send_staleness(now);
  for (auto& message : feed_.poll_messages(view, reports_, facts)) ready_.messages.push_back(std::move(message));
  for (auto& [link, answer] : std::exchange(answers_, {})) {
    ready_.messages.push_back({{link}, encode(std::move(answer))});
  }
  if (sessions_.empty()) {
    is_replica_summary_due_ = false;
  } else if (now >= next_replica_summary_ || !newcomers_.empty() || has_urgent_update(knows_services)) {
    const bool is_small = sessions_.size() <= small_grid_agents_max && has_few_instances(view);
    send_replica_summary({reports_.agents_heard(), knows_services, facts.knows_master, is_small}, now);
  } else {
    is_replica_summary_due_ = true;
  }
  return std::exchange(ready_, {});
}

void agent_sessions::send_staleness(instant now) {
  const bool is_stale = now >= stale_from_;
  const bool has_changed = std::exchange(staleness_.is_stale, is_stale) != is_stale;
  if (!has_changed && (!is_stale || newcomers_.empty())) return;
  std::vector<link_id> links;
  for (const auto& [agent, known] : sessions_) {
    const bool needs_update = has_changed || std::ranges::count(newcomers_, known.link) != 0;
    if (needs_update) links.push_back(known.link);
  }
  if (!links.empty()) ready_.messages.push_back({std::move(links), encode(staleness_)});
}

bool agent_sessions::has_urgent_update(bool knows_services) const {
  return knows_services != replica_summary_.knows_services || reports_.is_partitioned() != live_digest_.is_partitioned;
}

std::vector<link_id> agent_sessions::all_links() const {
  std::vector<link_id> out;
  for (const auto& [agent, known] : sessions_) {
    if (!known.is_rejected) out.push_back(known.link);
  }
  return out;
}

void agent_sessions::send_replica_summary(const replica_summary& current, instant now) {
  auto for_replica_summary = std::exchange(newcomers_, {});
  auto for_live_digest = for_replica_summary;
  is_replica_summary_due_ = now < next_replica_summary_ && !has_urgent_update(current.knows_services);
  if (!is_replica_summary_due_) {
    next_replica_summary_ = now + replica_summary_interval;
    if (std::exchange(replica_summary_, current) != current) for_replica_summary = all_links();
    const live_agents_digest present{reports_.digest(), reports_.is_partitioned()};
    if (std::exchange(live_digest_, present) != present) for_live_digest = all_links();
  }
  // Send a new agent the values that were last broadcast, not the current ones. If a current value changed back before
  // the next broadcast, nothing would be sent, and the new agent would keep the wrong value.
  if (!for_live_digest.empty()) ready_.messages.push_back({std::move(for_live_digest), encode(live_digest_)});
  if (!for_replica_summary.empty()) {
    ready_.messages.push_back({std::move(for_replica_summary), encode(replica_summary_)});
  }
}

instant agent_sessions::next_deadline() const noexcept {
  return std::min({reports_.next_deadline(), is_replica_summary_due_ ? next_replica_summary_ : instant_never,
                   staleness_.is_stale ? instant_never : stale_from_});
}

}  // namespace muster::grid::services::agents
