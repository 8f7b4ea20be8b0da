#include "muster/grid/replication/slave/follower.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "muster/grid/replication/checks/copy_checks.hpp"

namespace muster::replication {

void follower::start(instant now) {
  startup_deadline_ = now + shared_.options.startup_search_timeout;
  search(now);
}

phase follower::current_phase() const noexcept {
  if (obstacle_ && std::holds_alternative<conditions::cannot_follow>(*obstacle_)) return phase::refused;
  if (session_) return session_->is_active ? phase::active : phase::catching_up;
  return stage_ == stage::opening ? phase::opening : phase::searching;
}

void follower::stop() {
  end_session(refusal::session_unwanted, fmt::format("replica '{}' is shutting down", shared_.options.name));
  stage_ = stage::stopped;
}

void follower::stand_for_master() {
  end_session(refusal::session_unwanted, fmt::format("replica '{}' takes over", shared_.options.name));
  stage_ = stage::stopped;
  obstacle_.reset();
  startup_deadline_ = instant_never;
  replicas_without_master_.reset();
  failures_ = 0;
}

void follower::back_off(instant now) {
  stage_ = stage::backing_off;
  const unsigned doublings = std::min(failures_++, 16U);
  due_ = now + shared_.jittered(
                   std::min(shared_.options.retry_delay_min * (1U << doublings), shared_.options.retry_delay_max));
}

void follower::search(instant now) {
  stage_ = stage::searching;
  // Failover waits for the first search after the master's exit, so that search gets a short timeout.
  const bool is_urgent = shared_.options.has_arbiter && has_seen_master_exit_ && failures_ == 1;
  discovery_.begin(shared_, now, is_urgent ? 2 * shared_.options.discovery_grace : shared_.options.discovery_timeout);
}

void follower::handle_description(peer_id from, const description& received, instant now) {
  if (stage_ != stage::searching) return;
  discovery_.handle_description(from, received, now);
  if (is_suitable(received.from)) {
    discovery_.end_by(now + shared_.options.discovery_grace);
    if (!std::exchange(has_found_master_, true) && is_catching_up_after_start()) {
      startup_deadline_ = now + shared_.options.startup_catch_up_timeout;
    }
  }
}

bool follower::is_suitable(const self_description& master) const {
  const auto found = compare(shared_.history(), master.history);
  return is_serving_master(master) &&
         (found.has_same_database() ? found.relation != relation::predecessor : !shared_.history().has_database());
}

void follower::finish_search(instant now) {
  discovery_.cancel();
  search_end_ = now;
  replicas_without_master_.reset();
  const auto found = choose_master(now);
  // A master that is too old learns the refusal from one session. Further sessions would only fill its log.
  const auto recent = found ? shared_.check_release(found->replica.name, found->replica.endpoints) : result<void>{};
  if (found && (recent || recent.error().message != last_failure_)) return open_session(*found, now);
  startup_deadline_ = instant_never;
  back_off(now);
}

follow_verdict follower::check_against_loss(const self_description& master) const {
  const auto& lost = shared_.journal.meta().lost;
  if (!lost) return {};
  auto former_self = shared_.describe_self();
  former_self.history = lost->history;
  return check_follow(former_self, master);
}

bool follower::is_copy_of_other_master(const self_description& master) const {
  return std::ranges::any_of(discovery_.answers(), [&](const discovery::answer& rival) {
    const auto& other = rival.replica;
    const auto found = compare(master.history, other.history);
    if (!is_serving_master(other) || !found.has_same_database()) return false;
    if (found.has_same_terms()) return outranks_twin(other, master);
    // In a split brain between a cloned database and its original, a slave with the original's data ignores the clone's
    // master.
    const bool is_of_original = compare(shared_.history(), master.history).copy == copy_side::other;
    return is_stray_copy(master, other) ||
           (found.copy == copy_side::own && is_of_original && other.evidence.has_active_slaves);
  });
}

std::optional<discovery::answer> follower::choose_master(instant now) {
  const self_description self = shared_.describe_self();
  std::vector<discovery::answer> masters;
  std::ranges::copy_if(discovery_.answers(), std::back_inserter(masters),
                       [](const discovery::answer& answer) { return is_serving_master(answer.replica); });
  std::erase_if(masters, [this](const discovery::answer& answer) { return is_copy_of_other_master(answer.replica); });
  const auto lacks_lost_changes = [this](const discovery::answer& answer) {
    return check_against_loss(answer.replica).refused.has_value();
  };
  if (!masters.empty() && std::ranges::all_of(masters, lacks_lost_changes)) {
    const self_description& master = masters.front().replica;
    become_refused(event_kind::refused_master, master.name, check_against_loss(master).message, now);
    return std::nullopt;
  }
  std::erase_if(masters, lacks_lost_changes);
  if (masters.empty()) {
    // Ask a read-only master, if there is one. It will refuse this slave, but asking makes both replicas log why.
    std::ranges::copy_if(discovery_.answers(), std::back_inserter(masters),
                         [](const discovery::answer& answer) { return answer.replica.phase == phase::read_only; });
  }
  if (masters.empty()) {
    replicas_without_master_ = discovery_.descriptions();
    set_replica_set_from_discovery(now);
    report_unlisted_copy(now);
    const std::string text =
        self.history.has_database()
            ? fmt::format("no master answers; '{}' serves its own copy with {} changes", self.name, self.history.last)
            : fmt::format(
                  "no master answers, and '{}' has no data yet: it serves clients after it has copied the data from a "
                  "master",
                  self.name);
    if (shared_.phase() != phase::refused && std::exchange(last_failure_, text) != text) {
      shared_.report(event_kind::no_master, "", text);
    }
    return std::nullopt;
  }

  // Among the masters of this replica's database, choose the one with the highest term. A master with a lower term has
  // been replaced. Masters of other databases come last.
  const auto rank = [&](const discovery::answer& answer) {
    const bool is_same_database =
        !self.history.has_database() || answer.replica.history.database == self.history.database;
    return is_same_database ? answer.replica.history.terms.current().number : 0;
  };
  // Among masters with the same term number, prefer the one whose term this replica already has.
  std::ranges::stable_sort(masters, std::greater{}, [&](const discovery::answer& answer) {
    return std::pair{rank(answer), answer.replica.history.terms.current() == self.history.terms.current()};
  });
  const discovery::answer* best = &masters.front();
  for (const auto& other : masters) {
    const term other_term = other.replica.history.terms.current();
    if (rank(other) == 0 || rank(other) != rank(*best) || other_term == best->replica.history.terms.current()) continue;
    if (best->replica.history.terms.current() != self.history.terms.current()) {
      become_refused(
          event_kind::refused_master, other.replica.name,
          fmt::format("'{}' is master in term {} and '{}' in term {}: '{}' cannot know which one to follow. Stop one "
                      "of them and restart the other with --force",
                      best->replica.name, best->replica.history.terms.current(), other.replica.name, other_term,
                      self.name),
          now);
      return std::nullopt;
    }
  }
  // Ask this master even if the slave already knows that their histories are incompatible. The master then refuses,
  // and both replicas log the reason.
  return *best;
}

void follower::set_replica_set_from_discovery(instant now) {
  std::vector<replica_info> serving{{shared_.options.name, shared_.endpoints}};
  for (const auto& answer : discovery_.answers()) {
    if (answer.replica.history.has_database() && answer.replica.history.database == shared_.history().database) {
      serving.push_back({answer.replica.name, answer.replica.endpoints});
      // Store the new endpoints of known slaves, since no master reports them now. The next search can find further
      // replicas through these slaves' locators.
      const auto& known = shared_.journal.meta().known_replicas;
      if (answer.replica.role == role::slave &&
          std::ranges::count(known, answer.replica.name, &replica_info::name) != 0) {
        shared_.journal.remember_replica(serving.back(), now);
      }
    }
  }
  std::ranges::sort(serving, {}, &replica_info::name);
  shared_.set_replicas(/*master_first=*/false, std::move(serving));
}

void follower::report_unlisted_copy(instant now) {
  if (!calling_copy_ || calling_copy_->round == shared_.memory.last_discovery_round ||
      shared_.phase() == phase::refused) {
    return;
  }
  if (now >= calling_copy_->last_call + 2 * shared_.options.announce_interval) {
    calling_copy_.reset();
    return obstacle_.reset();
  }
  const auto& copy = calling_copy_->master;
  obstacle_ = conditions::unlisted_copy{copy.name, shared_.location_suffix(copy)};
}

void follower::open_session(const discovery::answer& upstream, instant now) {
  upstream_ = upstream;
  ++shared_.memory.last_open_attempt;
  has_new_endpoints_ = false;
  stage_ = stage::opening;
  due_ = now + shared_.options.open_timeout;
  shared_.send(upstream.from, open{.attempt = shared_.memory.last_open_attempt,
                                   .purpose = open_purpose::follow,
                                   .wants_snapshot = wants_snapshot_,
                                   .from = shared_.describe_self()});
}

void follower::handle_refused(peer_id from, const refused& received, instant now) {
  if (stage_ != stage::opening || received.attempt != shared_.memory.last_open_attempt || from != upstream_.from) {
    return;
  }
  const bool is_temporary = received.reason == refusal::not_master || received.reason == refusal::not_ready;
  if (!is_temporary) become_refused(event_kind::refused_by_master, received.from.name, received.message, now);
  back_off(now);
}

void follower::handle_opened(peer_id from, const opened& received, instant now) {
  const bool is_awaited =
      stage_ == stage::opening && received.attempt == shared_.memory.last_open_attempt && from == upstream_.from;
  if (!is_awaited) {
    if (!session_ || session_->id != received.session) shared_.decline_session(from, received.session);
    return;
  }
  session_ = session{.id = received.session,
                     .peer = from,
                     .version = received.version,
                     .master = received.from,
                     .plan = received.plan,
                     .replica_set_version = received.replicas.version,
                     .last_received = now,
                     .last_sent = now};
  follow_verdict verdict;
  if (!accept(received, verdict, now)) return;
  for (const auto& replica : received.replicas.replicas) {
    if (replica.name != shared_.options.name) shared_.journal.remember_replica(replica, now);
  }
  shared_.memory.last_master = received.from.name;
  has_seen_master_exit_ = false;
  calling_copy_.reset();
  // If the master uses no arbiter, take a new disk id, so that the arbiter's record no longer counts this slave as in
  // sync. Such a master does not keep the record up to date.
  if (shared_.options.has_arbiter && upstream_.replica.disk.is_none()) shared_.disk = uuid::random(shared_.random);
  shared_.set_replicas(received.replicas.master_first, received.replicas.replicas);
  shared_.report(
      event_kind::master_found, received.from.name,
      fmt::format("'{}' follows master '{}' in term {}, and catches up from change {} {}", shared_.options.name,
                  received.from.name, received.from.history.terms.current(), verdict.fork,
                  received.plan == catch_up_plan::log ? "using the master's log" : "using a snapshot"));
  obstacle_.reset();
  if (verdict.has_tail && tail_.begin(verdict.fork, received.from, /*given_up=*/false)) {
    stage_ = stage::saving_tail;
  } else {
    begin_session(now);
  }
}

bool follower::accept(const opened& received, follow_verdict& verdict, instant now) {
  const self_description self = shared_.describe_self();
  verdict = check_follow(self, received.from);
  refusal reason = refusal::cannot_apply;
  std::string text;
  if (const auto recent = shared_.check_release(received.from.name, received.from.endpoints); !recent) {
    reason = refusal::no_common_version;
    text = recent.error().message;
  } else if (!common_version(self.versions, {received.version, received.version})) {
    reason = refusal::no_common_version;
    text = no_common_version_message(self, received.from);
  } else if (verdict.refused) {
    reason = *verdict.refused;
    text = verdict.message;
  } else if (received.plan == catch_up_plan::log &&
             (!self.history.has_database() || verdict.fork != self.history.last)) {
    text = fmt::format(
        "the log of master '{}' would continue after change {}, but the last change of '{}' is {}, so the slave cannot "
        "catch up from that log and will try again",
        received.from.name, verdict.fork, self.name, self.history.last);
  } else if (verdict.has_tail && !shared_.journal.log().reaches_back_to(verdict.fork)) {
    text = fmt::format(
        "'{}' holds changes after {} that master '{}' lacks, and its log no longer has all of them, so they cannot be "
        "saved. To back up its data and copy the master's, run {}",
        self.name, verdict.fork, received.from.name, rejoin_command(self.name));
  } else {
    return true;
  }
  end_session(reason, text);
  become_refused(event_kind::refused_master, received.from.name, text, now);
  back_off(now);
  return false;
}

void follower::handle_tail_saved(const result<std::string>& outcome, instant now) {
  const auto saved = tail_.handle_saved(outcome);
  if (stage_ != stage::saving_tail) return;
  if (saved) return begin_session(now);
  end_session(refusal::storage, saved.error().message);
  become_refused(event_kind::tail_not_saved, shared_.options.name, saved.error().message, now);
  back_off(now);
}

void follower::become_refused(event_kind kind, const std::string& replica, const std::string& text, instant now) {
  startup_deadline_ = instant_never;
  obstacle_ = conditions::cannot_follow{text};
  if (std::exchange(last_failure_, text) != text) shared_.report(kind, replica, text);
}

void follower::observe(const self_description& other, instant now) {
  if (!is_serving_master(other)) return;
  if (!session_) {
    // The master may have restarted with new endpoints. Remember them for the next search: the default locator and
    // multicast discovery may not find the master there.
    if (is_stray_copy(other, shared_.describe_self())) {
      calling_copy_ =
          calling_copy{other, calling_copy_ ? calling_copy_->round : shared_.memory.last_discovery_round, now};
    } else if (is_suitable(other)) {
      shared_.journal.remember_replica({other.name, other.endpoints}, now);
    }
    // A master with a new term has announced itself, and waits for its slaves. Restart the search at once, because a
    // search that began before it served may miss it.
    const bool is_looking = stage_ == stage::backing_off || stage_ == stage::searching;
    if (shared_.options.has_arbiter && is_looking && other.history.terms.current().number > announced_term_.number) {
      announced_term_ = other.history.terms.current();
      return search(now);
    }
    if (stage_ == stage::backing_off) due_ = std::min(due_, now + shared_.options.retry_delay_min);
    if (stage_ == stage::searching) hurry_search_for(other, now);
    return;
  }
  if (compare(session_->master.history, other.history).is_successor()) {
    const std::string text =
        fmt::format("'{}' is master in the higher term {}", other.name, other.history.terms.current());
    end_session(refusal::lower_term, text);
    lose_master(text, now);
  }
}

void follower::hurry_search_for(const self_description& master, instant now) {
  const auto& answers = discovery_.answers();
  const auto earlier =
      std::ranges::find(answers, master.incarnation, [](const auto& one) { return one.replica.incarnation; });
  if (earlier != answers.end() && is_serving_master(earlier->replica)) return;
  failures_ = 0;
  // Shorten the search only if the master has already answered it. Otherwise the answer may just be slow.
  if (earlier != answers.end()) discovery_.end_by(now + shared_.options.discovery_grace);
}

void follower::announce_endpoints(instant now) {
  has_new_endpoints_ = true;
  if (stage_ == stage::following && shared_.is_store_idle()) acknowledge(now);
}

std::optional<replica_info> follower::current_master() const {
  if (!session_) return std::nullopt;
  return replica_info{session_->master.name, session_->master.endpoints};
}

}  // namespace muster::replication
