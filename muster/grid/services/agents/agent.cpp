#include "muster/grid/services/agents/agent.hpp"

#include <algorithm>
#include <chrono>
#include "muster/base/invariant.hpp"
#include "muster/base/overloaded.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::services::agents {
namespace {

/// How long a starting agent waits for a replica to read from. A replica that starts at the same time needs a few
/// seconds, because it waits for the other agents first.
constexpr duration start_time_max = std::chrono::seconds{6};
constexpr duration confirmation_wait_max = std::chrono::milliseconds{250};
constexpr duration topic_sweep_interval = std::chrono::minutes{1};
/// The delay before the agent reconnects to a replica that has rejected it, since a rejection may be temporary. The
/// delay is long, because each new session needs a full report.
constexpr duration session_retry_delay = std::chrono::seconds{30};
/// How long lookups wait for a replica before the agent answers from its saved data. This must be less than the three
/// seconds that a DNS query may wait.
constexpr duration stored_snapshot_delay = std::chrono::seconds{2};
constexpr duration reload_time_max = std::chrono::seconds{30};

machine_report report_of(const catalog::hosted& before, const catalog::hosted& after) {
  machine_report out{.is_whole = !before.host};
  if (before.host != after.host) out.host = *after.host;
  deployment::observation::for_each_changed(before.instances, after.instances,
                                            [&](std::string_view id, const auto* stored) {
                                              if (stored != nullptr) {
                                                return out.changed.push_back(*stored->value.content);
                                              }
                                              out.removed.emplace_back(id);
                                            });
  return out;
}

}  // namespace

agent::agent(const options& settings, const stored_services& found, std::int64_t wall_clock_ms, instant now)
    : follows_small_grids_{settings.follows_small_grids},
      remove_after_{settings.services.agent_remove_after},
      local_{settings.host, settings.services, found, now},
      replicas_{settings.host.name, settings.seed, now},
      mirror_{local_.shown(), wall_clock_ms},
      reported_{local_.shown()},
      version_{static_cast<std::uint64_t>(wall_clock_ms) * 1024 + settings.seed % 1024},
      last_contact_{now},
      start_ends_at_{now + start_time_max},
      next_sweep_{now + topic_sweep_interval} {}

bool agent::restore(stored_snapshot stored, std::int64_t wall_clock_ms, instant now) {
  const auto age_of = [&](std::int64_t time_ms) {
    return std::chrono::milliseconds{wall_clock_ms - std::clamp<std::int64_t>(time_ms, 0, wall_clock_ms)};
  };
  const bool is_reload = stored.is_handed_over && age_of(stored.saved_at_ms) < reload_time_max;
  stored.is_handed_over = is_reload;
  if (is_reload) local_.resume_ttls(stored.ttls, ttl_scope::all, now);
  if (!stored.facts) {
    if (is_reload) start_ends_at_ = instant_never;
    return is_reload;
  }
  if (!is_reload) withheld_until_ = now + stored_snapshot_delay;
  last_contact_ = now - age_of(stored.last_contact_ms);
  is_partitioned_ = stored.was_partitioned;
  // Assume that this machine is partitioned until another one connects, but only if the saved state shows a partition
  // or at least two other live machines. A single missing machine may simply have failed.
  const auto was_alive = [this](const machine_stamp& machine) {
    return machine.name != reported_.host->name && machine.contact_state == contact_state::heard;
  };
  if (is_partitioned_ || std::ranges::count_if(stored.content.stamps, was_alive) >= 2) {
    replicas_.doubt_lone_replica(now + remove_after_);
  }
  facts_ = std::make_shared<const grid_facts>(*std::move(stored.facts));
  mirror_.restore(std::move(stored), now);
  return is_reload;
}

void agent::limit_ttls(ttl_remainders extended, bool is_reload, instant now) {
  if (!is_reload) extended.merge(ttls(ttl_scope::all, now));
  local_.resume_ttls(extended, ttl_scope::extended, now);
}

// --- Replicas ---

void agent::handle_session(const session_event& happened, instant now) {
  using enum session_event::kind;
  const auto link = happened.link;
  if (happened.what == opened) {
    replicas_.handle_opened(link, happened.peer, now);
    send({link}, versioned_report{version_, report_of(/*before=*/{}, reported_)});
    if (is_stopping_) send({link}, leave_notice{});
    return;
  }
  if (happened.what == closed) std::erase_if(closes_at_, [link](const auto& entry) { return entry.second == link; });
  if (!replicas_.has(link)) return;
  if (happened.what == closed) return replicas_.handle_closed(link, now);
  if (happened.what == silent) return replicas_.handle_silent(link, now);
  if (happened.what == responsive) return replicas_.handle_responsive(link, now);
  if (happened.what != data) return replicas_.handle_stale(link, happened.what == stale);
  if (!replicas_.is_heard(link)) return;
  auto message = decode_to_agent(happened.content);
  if (message) return receive(link, *std::move(message), now);
  // Stop reading from this replica, but keep sending it reports: while the session lasts, the replica treats the
  // agent's last report as current.
  replicas_.handle_unreadable(link);
  send({link}, unsubscribe{});
  closes_at_.emplace(now + session_retry_delay, link);
  ready_.events.push_back(event{severity::error, "replica_unreadable"}.with(
      "message",
      "cannot read a replica's message (upgrade Muster on this agent or on the replica, whichever is older): " +
          message.error().message));
}

void agent::receive(link_id link, to_agent message, instant now) {
  const bool is_from_source = link == subscribed_ && link == replicas_.source();
  std::visit(overloaded{
                 [&](rejection& refused) {
                   replicas_.handle_closed(link, now);
                   closes_at_.emplace(now + session_retry_delay, link);
                   if (std::exchange(logged_rejection_, refused.reason) == refused.reason) return;
                   ready_.events.push_back(event{severity::error, "agent_refused"}.with(
                       "message", "a replica has rejected this agent, which will keep retrying: " + refused.reason));
                 },
                 [&](replica_summary& counted) { replicas_.handle_replica_summary(link, counted, now); },
                 [&](grid_facts& facts) {
                   if (is_from_source) take_facts(std::move(facts));
                 },
                 [&](sync_mark& mark) { marks_returned_ = std::max(marks_returned_, mark.number); },
                 [&](http_answer& given) { forwarder_.handle_answer(link, std::move(given), now); },
                 [&](live_agents_digest& present) { replicas_.handle_live_digest(link, present); },
                 [&](staleness_notice& told) { replicas_.handle_staleness(link, told); },
                 [&](live_agents& given) { confirmation_.handle(link, given); },
                 [&](machine_status& given) { confirmation_.handle(link, std::move(given), now); },
                 [](topic_update& /*sent only inside other messages*/) {},
                 [&](auto& update) {
                   if (is_from_source) mirror_.handle(std::move(update));
                 },
             },
             message);
}

void agent::take_facts(grid_facts facts) {
  // A replica without a master may never have met the server agent that requires tokens, so it cannot lift that.
  if (facts_ && facts_->requires_token() && !facts.requires_token() && !facts.knows_master) {
    facts.tokens.insert(facts.tokens.begin(), anonymous_without_right());
  }
  facts_ = std::make_shared<const grid_facts>(std::move(facts));
}

void agent::follow_source(instant now) {
  const bool has_changed = replicas_.advance(now);
  if (follows_small_grids_ && replicas_.is_grid_small()) mirror_.handle_want(std::string{everything}, now);
  if (now >= next_sweep_) {
    next_sweep_ = now + topic_sweep_interval;
    if (has_source_) mirror_.drop_unwanted(now);
  }
  const bool leaves_source = subscribed_ && subscribed_ != replicas_.source();
  if (leaves_source && replicas_.has(*subscribed_)) send({*subscribed_}, unsubscribe{});
  subscribed_ = replicas_.source();
  if (!subscribed_) return;
  if (has_changed) return send({*subscribed_}, mirror_.subscribe_again());
  // Do not subscribe to more services at a partitioned replica: it would report their instances as critical.
  if (replicas_.is_source_partitioned()) return;
  auto changes = mirror_.poll_topic_changes();
  if (!changes.added.empty() || !changes.dropped.empty()) send({*subscribed_}, std::move(changes));
}

void agent::note_contact(instant now) {
  if (replicas_.is_source_heard()) is_partitioned_ = replicas_.is_source_partitioned();
  const bool is_source_usable = replicas_.is_source_heard() && !is_partitioned_ && !replicas_.is_source_stale();
  // Once the agent's data is stale, it counts as stale until the replica from which the agent reads is usable and has
  // sent all of that data.
  const bool has_source = is_source_usable && (has_source_ || mirror_.is_current());
  if (has_source || has_source_) last_contact_ = replicas_.last_contact();
  if (std::exchange(has_source_, has_source) && !has_source) {
    std::string_view cause =
        is_partitioned_ ? "is cut off from all other machines" : "reaches no replica that is up to date";
    if (!replicas_.is_source_heard()) cause = "reaches no replica";
    ready_.events.push_back(event{severity::warning, "services_stale"}.with(
        "message", fmt::format("the agent {}, so its answers may be stale until it reconnects", cause)));
  }
  mirror_.own().handle_source(replicas_.is_source_heard(), replicas_.is_source_stale());
  if (has_source || now >= start_ends_at_) start_ends_at_ = instant_never;
  if (now >= withheld_until_) withheld_until_ = instant_never;
}

void agent::handle_stop() {
  is_stopping_ = true;
  send(replicas_.links(), leave_notice{});
}

void agent::send(std::vector<link_id> links, const from_agent& message) {
  if (!links.empty()) ready_.messages.push_back({std::move(links), encode(message)});
}

// --- Callers ---

void agent::handle_edit(ticket caller, catalog::service_edit edit, std::int64_t wall_clock_ms, instant now,
                        std::string_view token_hash) {
  if (const auto* added = std::get_if<catalog::register_instance>(&edit)) {
    auto as_listed = added->wanted;
    as_listed.caller = local_.shown().host->address;
    if (auto is_free = mirror_.view().claims.check(as_listed); !is_free) {
      ready_.answers.emplace_back(caller, std::move(is_free));
      return;
    }
  }
  local_.handle_edit(caller, std::move(edit), token_hash, facts_.get(), wall_clock_ms, now);
}

result<void> agent::handle_definitions(std::vector<catalog::service_edit> edits, std::int64_t wall_clock_ms,
                                       instant now) {
  return local_.handle_definitions(std::move(edits), wall_clock_ms, now);
}

void agent::handle_probe(const probe& finished, const probe_outcome& outcome, instant now) {
  local_.handle_probe(finished, outcome, now);
}

void agent::handle_wake(const wake_request& wanted) {
  if (replicas_.is_source_heard()) send({*replicas_.source()}, wanted);
}

// --- Effects ---

agent::ready agent::poll_ready(std::int64_t wall_clock_ms, instant now) {
  if (facts_ && published_ && !published_->facts) local_.handle_first_facts(*facts_, wall_clock_ms, now);
  auto local = local_.poll_ready(wall_clock_ms, now);
  ready_.events.append_range(local.events);
  ready_.to_store = std::move(local.to_store);
  ready_.probes = std::move(local.probes);
  follow_source(now);
  note_contact(now);
  report();
  auto calls = forwarder_.poll_ready(now);
  ready_.http_answers = std::move(calls.answers);
  for (auto& message : calls.messages) ready_.messages.push_back(std::move(message));
  for (auto& message : confirmation_.advance(now)) ready_.messages.push_back(std::move(message));
  answer(local.answers, now);
  publish();
  for (; !closes_at_.empty() && closes_at_.begin()->first <= now; closes_at_.erase(closes_at_.begin())) {
    ready_.links_to_close.push_back(closes_at_.begin()->second);
  }
  return std::exchange(ready_, {});
}

void agent::report() {
  const auto& shown = local_.shown();
  if (shown.host == reported_.host && shown.instances.is_same_as(reported_.instances)) return;
  ++version_.counter;
  send(replicas_.links(), versioned_report{version_, report_of(reported_, shown)});
  reported_ = shown;
  mirror_.own().handle_local(shown);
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
    // Answer the callers. After a timeout or a failure of the replica, treat the `sync_mark` as echoed, because the
    // echo may never come.
    marks_returned_ = std::max(marks_returned_, mark);
    for (const auto caller : waiting.callers) ready_.answers.emplace_back(caller, result<void>{});
    unconfirmed_.erase(unconfirmed_.begin());
  }
}

void agent::publish() {
  // Stop delaying lookups once fresh data from a replica has replaced all the data that was loaded from disk.
  if (withheld_until_ != instant_never && has_source_ && mirror_.is_current() && mirror_.suspects().empty()) {
    withheld_until_ = instant_never;
  }
  const bool is_withheld = withheld_until_ != instant_never;
  const bool is_starting = start_ends_at_ != instant_never;
  const bool follows_everything = follows_small_grids_ && replicas_.is_grid_small();
  const bool knows_master = facts_ && facts_->knows_master && replicas_.is_source_heard();
  if (published_ && published_->snapshot.services.index == mirror_.view().index &&
      published_->snapshot.local.instances.is_same_as(reported_.instances) &&
      published_->snapshot.local.host == reported_.host && published_->topics.is_same_as(mirror_.known_topics()) &&
      published_->facts == facts_ && published_->has_source == has_source_ && published_->is_starting == is_starting &&
      published_->follows_everything == follows_everything && published_->is_withheld == is_withheld &&
      published_->is_partitioned == is_partitioned_ && published_->source_name == replicas_.source_name() &&
      published_->snapshot.knows_master == knows_master && published_->is_stale == replicas_.is_source_stale() &&
      published_->is_own_replica_silent == replicas_.is_own_silent()) {
    return;
  }
  agent_snapshot next{.snapshot = {mirror_.view(), reported_, knows_master},
                      .topics = mirror_.known_topics(),
                      .facts = facts_,
                      .has_source = has_source_,
                      .is_starting = is_starting,
                      .follows_everything = follows_everything,
                      .last_contact = last_contact_,
                      .stamps = mirror_.stamps(),
                      .source_name = std::string{replicas_.source_name()},
                      .is_partitioned = is_partitioned_,
                      .is_withheld = is_withheld,
                      .is_stale = replicas_.is_source_stale(),
                      .is_own_replica_silent = replicas_.is_own_silent()};
  if (facts_) next.snapshot.peers = facts_->peers;
  if (facts_ && replicas_.is_source_heard()) next.snapshot.leader = facts_->leader;
  MUSTER_INVARIANT(!published_ || next.snapshot.services.index >= published_->snapshot.services.index,
                   "no index falls");
  ready_.agent_snapshot = published_ = std::make_shared<const agent_snapshot>(std::move(next));
}

instant agent::next_deadline() const noexcept {
  return std::min({local_.next_deadline(), replicas_.next_deadline(), confirmation_.next_deadline(),
                   forwarder_.next_deadline(), start_ends_at_, withheld_until_, next_sweep_,
                   closes_at_.empty() ? instant_never : closes_at_.begin()->first,
                   unconfirmed_.empty() ? instant_never : unconfirmed_.begin()->second.deadline});
}

}  // namespace muster::grid::services::agents
