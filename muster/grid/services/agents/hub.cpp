#include "muster/grid/services/agents/hub.hpp"

#include <algorithm>
#include <chrono>
#include "muster/base/overloaded.hpp"

namespace muster::agents {
namespace {

/// A census goes to all agents, so a thousand arrivals must not cause a thousand.
constexpr duration census_interval = std::chrono::seconds{1};
/// In a grid within these limits, it costs little to send each change to each agent.
constexpr std::size_t small_grid_agents_max = 100;
constexpr std::size_t small_grid_instances_max = 1000;

bool has_few_instances(const services::view& view) {
  if (view.by_name.size() > small_grid_instances_max) return false;
  std::size_t count = 0;
  for (const auto& service : view.by_name) count += service.value.instances.size();
  return count <= small_grid_instances_max;
}

}  // namespace

void hub::handle_serving(bool is_new_grid, instant now, instant old_sessions_end) {
  if (accepts_agents_ && !is_new_grid) directory_.await_agents(std::max(now, old_sessions_end));
}

void hub::handle_session(const session_event& happened, instant now) {
  using enum session_event::kind;
  const auto& agent = happened.peer;
  if (happened.what == data) sessions_.try_emplace(agent, session{happened.link});
  const auto found = sessions_.find(agent);
  if (found == sessions_.end()) return;  // a node that is no agent
  auto& from = found->second;
  if (happened.what == closed) {
    if (!from.is_rejected) end_session(agent, from, now);
    sessions_.erase(found);
  } else if (from.is_rejected) {
    return;
  } else if (happened.what != data) {
    directory_.handle_silence(agent, happened.what == silent, now);
  } else if (const auto received = receive(agent, from, happened.content, now); !received) {
    const auto& reason = received.error().message;
    ready_.events.push_back(event{severity::warning, "agent_refused"}.with("node", agent).with("message", reason));
    ready_.messages.push_back({{from.link}, encode(rejection{reason})});
    end_session(agent, from, now);
    from.is_rejected = true;
  }
}

result<void> hub::receive(const std::string& agent, session& from, byte_view content, instant now) {
  if (!accepts_agents_) {
    return fail(errc::permission_denied, "this replica accepts no agents; set Muster.Registry.Agents=1 there");
  }
  auto message = decode_from_agent(content);
  if (!message) return fail(message.error());
  const auto link = from.link;
  if (!std::exchange(from.has_reported, true)) {
    const auto* first = std::get_if<machine_report>(&*message);
    if (first == nullptr || !first->is_whole) return fail(errc::invalid_argument, "the agent has sent no whole report");
    newcomers_.push_back(link);
  }
  result<void> outcome;
  std::visit(overloaded{
                 [&](machine_report& report) { outcome = directory_.handle_report(agent, std::move(report), now); },
                 [&](farewell&) { directory_.handle_farewell(agent); },
                 [&](unsubscribe&) { feed_.forget(link); },
                 [&](http_call& call) {
                   ready_.tunnel.push_back({link, std::move(call)});
                 },
                 [&](http_cancel& cancel) {
                   ready_.tunnel.push_back({link, cancel});
                 },
                 [&](services::wake_request& wanted) { ready_.wakes.push_back(std::move(wanted)); },
                 [&](auto& request) { feed_.handle(link, request); },
             },
             *message);
  return outcome;
}

void hub::end_session(const std::string& agent, const session& ended, instant now) {
  directory_.handle_closed(agent, now);
  feed_.forget(ended.link);
  std::erase(newcomers_, ended.link);
  ready_.tunnel.push_back({ended.link, http_cancel{}});
}

hub::ready hub::poll_ready(const services::view& view, bool knows_services, const grid_facts& facts, instant now) {
  for (auto& entry : directory_.poll_events()) ready_.events.push_back(std::move(entry));
  ready_.presence = directory_.poll_presence();
  for (auto& message : feed_.poll_messages(view, facts)) ready_.messages.push_back(std::move(message));
  for (auto& [link, answer] : std::exchange(answers_, {})) {
    ready_.messages.push_back({{link}, encode(std::move(answer))});
  }
  if (sessions_.empty()) {
    is_census_due_ = false;
  } else if (now >= next_census_ || !newcomers_.empty() || knows_services != census_.knows_services) {
    const bool is_small = sessions_.size() <= small_grid_agents_max && has_few_instances(view);
    send_census({directory_.agents_heard(), knows_services, facts.knows_master, is_small}, now);
  } else {
    is_census_due_ = true;
  }
  return std::exchange(ready_, {});
}

void hub::send_census(const census& current, instant now) {
  auto links = std::exchange(newcomers_, {});
  is_census_due_ = now < next_census_ && current.knows_services == census_.knows_services;
  if (!is_census_due_) {
    next_census_ = now + census_interval;
    if (std::exchange(census_, current) != current) {
      links.clear();
      for (const auto& [agent, known] : sessions_) {
        if (!known.is_rejected) links.push_back(known.link);
      }
    }
  }
  // A newcomer gets the census that all have got. If its own differed, nothing might ever correct it.
  if (!links.empty()) ready_.messages.push_back({std::move(links), encode(census_)});
}

instant hub::next_deadline() const noexcept {
  return std::min(directory_.next_deadline(), is_census_due_ ? next_census_ : instant_never);
}

}  // namespace muster::agents
