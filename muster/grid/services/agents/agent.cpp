#include "muster/grid/services/agents/agent.hpp"

#include <algorithm>
#include <chrono>
#include "muster/base/overloaded.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::agents {
namespace {

/// A replica that starts with the agent waits some seconds for other agents.
constexpr duration start_time_max = std::chrono::seconds{6};
constexpr duration confirmation_wait_max = std::chrono::milliseconds{250};
constexpr duration topic_sweep_interval = std::chrono::minutes{1};
/// The cause of a rejection may pass, but each new session costs a whole report.
constexpr duration session_retry_delay = std::chrono::seconds{30};
constexpr std::size_t calls_max = 1024;

machine_report report_of(const catalog::hosted& before, const catalog::hosted& after) {
  machine_report out{.is_whole = !before.host};
  if (before.host != after.host) out.host = *after.host;
  observation::for_each_changed(before.instances, after.instances, [&](std::string_view id, const auto* stored) {
    if (stored != nullptr) return out.changed.push_back(*stored->value.content);
    out.removed.emplace_back(id);
  });
  return out;
}

}  // namespace

agent::agent(const options& settings, const stored_services& found, std::int64_t wall_clock_ms, instant now)
    : follows_small_grids_{settings.follows_small_grids},
      local_{settings.host, settings.services, found, now},
      replicas_{settings.host.name, settings.seed, now},
      mirror_{local_.shown(), wall_clock_ms},
      reported_{local_.shown()},
      start_ends_at_{now + start_time_max},
      next_sweep_{now + topic_sweep_interval} {}

// --- Replicas ---

void agent::handle_session(const session_event& happened, instant now) {
  using enum session_event::kind;
  const auto link = happened.link;
  if (happened.what == opened) {
    replicas_.handle_opened(link, happened.peer, now);
    send({link}, report_of(/*before=*/{}, reported_));
    if (is_stopping_) send({link}, farewell{});
    return;
  }
  if (happened.what == closed) std::erase_if(closes_at_, [link](const auto& entry) { return entry.second == link; });
  if (!replicas_.has(link)) return;
  if (happened.what == closed) return replicas_.handle_closed(link);
  replicas_.handle_traffic(link, now);
  if (happened.what != data || !replicas_.is_heard(link, now)) return;
  auto message = decode_to_agent(happened.content);
  if (message) return receive(link, *std::move(message), now);
  // The reports must go on. The session lasts, so the replica would show the last one as alive for ever.
  replicas_.handle_unreadable(link);
  send({link}, unsubscribe{});
  closes_at_.emplace(now + session_retry_delay, link);
  ready_.events.push_back(event{severity::error, "replica_unreadable"}.with("message", message.error().message));
}

void agent::receive(link_id link, to_agent message, instant now) {
  const bool is_from_source = link == subscribed_ && link == replicas_.source();
  std::visit(overloaded{
                 [&](rejection& refused) {
                   replicas_.handle_closed(link);
                   closes_at_.emplace(now + session_retry_delay, link);
                   if (std::exchange(logged_rejection_, refused.reason) == refused.reason) return;
                   ready_.events.push_back(event{severity::error, "agent_refused"}.with("message", refused.reason));
                 },
                 [&](census& counted) { replicas_.handle_census(link, counted, now); },
                 [&](grid_facts& facts) {
                   if (is_from_source) facts_ = std::make_shared<const grid_facts>(std::move(facts));
                 },
                 [&](sync_mark& mark) { marks_returned_ = std::max(marks_returned_, mark.number); },
                 [&](http_answer& given) {
                   const auto found = calls_.find(given.id);
                   if (found == calls_.end() || found->second != link) return;
                   if (!given.is_event) calls_.erase(found);
                   const auto id = given.id;
                   ready_.http_answers.emplace_back(id, std::move(given));
                 },
                 [&](auto& update) {
                   if (is_from_source) mirror_.handle(std::move(update));
                 },
             },
             message);
}

void agent::follow_source(instant now) {
  const bool was_heard = replicas_.is_source_heard();
  const bool has_changed = replicas_.advance(now);
  if (was_heard && !replicas_.is_source_heard()) {
    ready_.events.push_back(event{severity::warning, "services_stale"}.with(
        "message", "the agent reaches no replica, and answers from what it last knew"));
  }
  fail_lost_calls(now);
  if (follows_small_grids_ && replicas_.is_grid_small()) mirror_.handle_want(std::string{everything}, now);
  if (now >= next_sweep_) {
    next_sweep_ = now + topic_sweep_interval;
    if (replicas_.is_source_heard()) mirror_.drop_unwanted(now);
  }
  const bool leaves_source = subscribed_ && subscribed_ != replicas_.source();
  if (leaves_source && replicas_.has(*subscribed_)) send({*subscribed_}, unsubscribe{});
  subscribed_ = replicas_.source();
  if (!subscribed_) return;
  if (has_changed) return send({*subscribed_}, mirror_.subscribe_again());
  auto changes = mirror_.poll_topic_changes();
  if (!changes.added.empty() || !changes.dropped.empty()) send({*subscribed_}, std::move(changes));
}

void agent::handle_stop() {
  is_stopping_ = true;
  send(replicas_.links(), farewell{});
}

void agent::send(std::vector<link_id> links, const from_agent& message) {
  if (!links.empty()) ready_.messages.push_back({std::move(links), encode(message)});
}

// --- Callers ---

void agent::handle_edit(ticket caller, catalog::service_edit edit, std::int64_t wall_clock_ms, instant now) {
  if (const auto* added = std::get_if<catalog::register_instance>(&edit)) {
    if (auto is_free = mirror_.view().claims.check(added->wanted); !is_free) {
      ready_.answers.emplace_back(caller, std::move(is_free));
      return;
    }
  }
  local_.handle_edit(caller, std::move(edit), wall_clock_ms, now);
}

result<void> agent::handle_definitions(std::vector<catalog::service_edit> edits, std::int64_t wall_clock_ms,
                                       instant now) {
  return local_.handle_definitions(std::move(edits), wall_clock_ms, now);
}

void agent::handle_probe(const services::probe& finished, const services::probe_outcome& outcome, instant now) {
  local_.handle_probe(finished, outcome, now);
}

void agent::handle_call(http_call call) {
  const auto source = replicas_.source();
  if (!source || !replicas_.is_source_heard()) {
    ready_.http_answers.emplace_back(call.id, fail(errc::unavailable, "this agent reaches no replica"));
  } else if (calls_.size() >= calls_max) {
    ready_.http_answers.emplace_back(call.id, fail(errc::unavailable, "too many requests wait for a replica"));
  } else {
    calls_.emplace(call.id, *source);
    send({*source}, std::move(call));
  }
}

void agent::handle_cancel(std::uint64_t id) {
  const auto call = calls_.extract(id);
  if (call && replicas_.has(call.mapped())) send({call.mapped()}, http_cancel{id});
}

void agent::handle_wake(const services::wake_request& wanted) {
  if (replicas_.is_source_heard()) send({*replicas_.source()}, wanted);
}

void agent::fail_lost_calls(instant now) {
  // A silent replica may never answer, and its callers can try again with the next one. It need not be the source.
  for (auto next = calls_.begin(); next != calls_.end();) {
    const auto [id, target] = *next++;
    if (replicas_.is_heard(target, now)) continue;
    ready_.http_answers.emplace_back(id, fail(errc::outcome_unknown, "the replica has not answered this agent"));
    handle_cancel(id);
  }
}

// --- Effects ---

agent::ready agent::poll_ready(std::int64_t wall_clock_ms, instant now) {
  auto local = local_.poll_ready(wall_clock_ms, now);
  ready_.events.insert(ready_.events.end(), local.events.begin(), local.events.end());
  ready_.to_store = std::move(local.to_store);
  ready_.probes = std::move(local.probes);
  follow_source(now);
  report();
  answer(local.answers, now);
  publish(now);
  for (; !closes_at_.empty() && closes_at_.begin()->first <= now; closes_at_.erase(closes_at_.begin())) {
    ready_.links_to_close.push_back(closes_at_.begin()->second);
  }
  return std::exchange(ready_, {});
}

void agent::report() {
  const auto& shown = local_.shown();
  if (shown.host == reported_.host && shown.instances.is_same_as(reported_.instances)) return;
  send(replicas_.links(), report_of(reported_, shown));
  reported_ = shown;
  mirror_.handle_local(shown);
  if (subscribed_) send({*subscribed_}, sync_mark{++marks_sent_});
}

void agent::answer(const std::vector<std::pair<ticket, result<void>>>& answers, instant now) {
  for (const auto& [caller, outcome] : answers) {
    if (outcome) {
      unconfirmed_.try_emplace(marks_sent_, unconfirmed{now + confirmation_wait_max})
          .first->second.callers.push_back(caller);
    } else {
      ready_.answers.emplace_back(caller, outcome);
    }
  }
  while (!unconfirmed_.empty()) {
    const auto& [mark, waiting] = *unconfirmed_.begin();
    if (mark > marks_returned_ && now < waiting.deadline && replicas_.is_source_heard()) return;
    marks_returned_ = std::max(marks_returned_, mark);  // it may have been lost with its source
    for (const auto caller : waiting.callers) ready_.answers.emplace_back(caller, result<void>{});
    unconfirmed_.erase(unconfirmed_.begin());
  }
}

void agent::publish(instant now) {
  const bool has_source = replicas_.is_source_heard();
  if (has_source || now >= start_ends_at_) start_ends_at_ = instant_never;
  const bool is_starting = start_ends_at_ != instant_never;
  const bool follows_everything = follows_small_grids_ && replicas_.is_grid_small();
  if (published_ && published_->picture.services.index == mirror_.view().index &&
      published_->picture.local.instances.is_same_as(reported_.instances) &&
      published_->picture.local.host == reported_.host && published_->topics.is_same_as(mirror_.known_topics()) &&
      published_->facts == facts_ && published_->has_source == has_source && published_->is_starting == is_starting &&
      published_->follows_everything == follows_everything) {
    return;
  }
  knowledge next{{mirror_.view(), reported_}, mirror_.known_topics(),  facts_, has_source, is_starting,
                 follows_everything,          replicas_.last_contact()};
  if (facts_) next.picture.peers = facts_->peers;
  if (facts_ && has_source) {
    next.picture.knows_master = facts_->knows_master;
    next.picture.leader = facts_->leader;
  }
  ready_.knowledge = published_ = std::make_shared<const knowledge>(std::move(next));
}

instant agent::next_deadline() const noexcept {
  return std::min({local_.next_deadline(), replicas_.next_deadline(), start_ends_at_, next_sweep_,
                   closes_at_.empty() ? instant_never : closes_at_.begin()->first,
                   unconfirmed_.empty() ? instant_never : unconfirmed_.begin()->second.deadline});
}

}  // namespace muster::agents
