#include "muster/grid/replication/slave/master_finder.hpp"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "muster/grid/lineage/comparison.hpp"
#include "muster/grid/replication/checks/copy_checks.hpp"

namespace muster::grid::replication {

void master_finder::search(instant now) {
  stage_ = stage::searching;
  // Failover waits for the first search after the master's exit, so that search gets a short timeout.
  const bool is_urgent = shared_.options.has_arbiter && has_seen_master_exit_ && failures_ == 1;
  search_.begin(shared_, now, is_urgent ? 2 * shared_.options.search_grace : shared_.options.search_timeout);
}

void master_finder::back_off(instant now) {
  stage_ = stage::backing_off;
  const unsigned doublings = std::min(failures_++, 16U);
  backoff_end_ = now + shared_.jittered(std::min(shared_.options.retry_delay_min * (1U << doublings),
                                                 shared_.options.retry_delay_max));
}

void master_finder::reset() {
  blocker_.reset();
  replicas_without_master_.reset();
  failures_ = 0;
}

bool master_finder::handle_description(peer_id from, const description& received, instant now) {
  if (stage_ != stage::searching) return false;
  search_.handle_description(from, received, now);
  if (!is_suitable(received.from)) return false;
  search_.end_by(now + shared_.options.search_grace);
  return true;
}

void master_finder::observe(const self_description& other, instant now) {
  if (!is_serving_master(other)) return;
  // The master may have restarted with new endpoints. Remember them for the next search: the default locator and
  // multicast discovery may not find the master there.
  if (is_stray_copy(other, shared_.describe_self())) {
    calling_copy_ = calling_copy{other, calling_copy_ ? calling_copy_->round : shared_.memory.last_search_round, now};
  } else if (is_suitable(other)) {
    shared_.journal.remember_replica({other.name, other.report}, now);
  }
  if (stage_ == stage::idle) return;
  // A master with a new term has announced itself, and waits for its slaves. Restart the search at once, because a
  // search that began before it served may miss it.
  if (shared_.options.has_arbiter && other.history.terms.current().number > announced_term_.number) {
    announced_term_ = other.history.terms.current();
    return search(now);
  }
  if (stage_ == stage::searching) return hurry_search_for(other, now);
  backoff_end_ = std::min(backoff_end_, now + shared_.options.retry_delay_min);
}

void master_finder::hurry_search_for(const self_description& master, instant now) {
  const auto& answers = search_.answers();
  const auto earlier =
      std::ranges::find(answers, master.incarnation, [](const auto& one) { return one.replica.incarnation; });
  if (earlier != answers.end() && is_serving_master(earlier->replica)) return;
  failures_ = 0;
  // Shorten the search only if the master has already answered it. Otherwise the answer may just be slow.
  if (earlier != answers.end()) search_.end_by(now + shared_.options.search_grace);
}

bool master_finder::handle_tick(instant now) {
  if (now < next_deadline()) return false;
  if (stage_ != stage::backing_off) return stage_ == stage::searching;
  search(now);
  return false;
}

instant master_finder::next_deadline() const {
  if (stage_ == stage::backing_off) return backoff_end_;
  // The store may still be writing changes of the previous master. Wait for that write, so that the history that this
  // replica reports to the next master includes these changes.
  if (stage_ == stage::idle || shared_.pending_write() == write_purpose::data) return instant_never;
  return std::max(search_.deadline(), search_held_until_);
}

std::optional<peer_search::answer> master_finder::finish_search(instant now) {
  stage_ = stage::idle;
  search_.cancel();
  search_end_ = now;
  replicas_without_master_.reset();
  auto found = choose_master(now);
  // A master that is too old learns the refusal from one session. Further sessions would only fill its log.
  const auto recent = found ? shared_.check_release(found->replica.name, found->replica.report) : result<void>{};
  if (found && (recent || recent.error().message != last_failure_)) return found;
  back_off(now);
  return std::nullopt;
}

bool master_finder::is_suitable(const self_description& master) const {
  const auto found = lineage::compare(shared_.history(), master.history);
  return is_serving_master(master) && (found.has_same_database() ? found.relation != lineage::relation::predecessor
                                                                 : !shared_.history().has_database());
}

follow_verdict master_finder::check_against_loss(const self_description& master) const {
  const auto& lost = shared_.journal.meta().lost;
  if (!lost) return {};
  auto former_self = shared_.describe_self();
  former_self.history = lost->history;
  return check_follow(former_self, master);
}

bool master_finder::is_copy_of_other_master(const self_description& master) const {
  return std::ranges::any_of(search_.answers(), [&](const peer_search::answer& rival) {
    const auto& other = rival.replica;
    const auto found = lineage::compare(master.history, other.history);
    if (!is_serving_master(other) || !found.has_same_database()) return false;
    if (found.has_same_terms()) return outranks_twin(other, master);
    // In a split brain between a cloned database and its original, a slave with the original's data ignores the clone's
    // master.
    const bool is_of_original = lineage::compare(shared_.history(), master.history).copy == lineage::copy_side::other;
    return is_stray_copy(master, other) ||
           (found.copy == lineage::copy_side::own && is_of_original && other.evidence.has_active_slaves);
  });
}

std::optional<peer_search::answer> master_finder::choose_master(instant now) {
  const self_description self = shared_.describe_self();
  std::vector<peer_search::answer> masters;
  std::ranges::copy_if(search_.answers(), std::back_inserter(masters),
                       [](const peer_search::answer& answer) { return is_serving_master(answer.replica); });
  std::erase_if(masters, [this](const peer_search::answer& answer) { return is_copy_of_other_master(answer.replica); });
  const auto lacks_lost_changes = [this](const peer_search::answer& answer) {
    return check_against_loss(answer.replica).refused.has_value();
  };
  if (!masters.empty() && std::ranges::all_of(masters, lacks_lost_changes)) {
    const self_description& master = masters.front().replica;
    report_refusal(event_kind::refused_master, master.name, check_against_loss(master).message);
    return std::nullopt;
  }
  std::erase_if(masters, lacks_lost_changes);
  if (masters.empty()) {
    // Ask a read-only master, if there is one. It will refuse this slave, but asking makes both replicas log why.
    std::ranges::copy_if(search_.answers(), std::back_inserter(masters),
                         [](const peer_search::answer& answer) { return answer.replica.phase == phase::read_only; });
  }
  if (masters.empty()) {
    replicas_without_master_ = search_.descriptions();
    set_replica_set_from_search(now);
    report_unlisted_copy(now);
    const std::string text =
        self.history.has_database()
            ? fmt::format("no master answers; '{}' serves its own copy with {} changes", self.name, self.history.last)
            : fmt::format(
                  "no master answers, and '{}' has no data yet: it serves clients after it has copied the data from a "
                  "master",
                  self.name);
    if (!is_refused() && std::exchange(last_failure_, text) != text) shared_.report(event_kind::no_master, "", text);
    return std::nullopt;
  }

  // Among the masters of this replica's database, choose the one with the highest term. A master with a lower term has
  // been replaced. Masters of other databases come last.
  const auto rank = [&](const peer_search::answer& answer) {
    const bool is_same_database =
        !self.history.has_database() || answer.replica.history.database == self.history.database;
    return is_same_database ? answer.replica.history.terms.current().number : 0;
  };
  // Among masters with the same term number, prefer the one whose term this replica already has.
  std::ranges::stable_sort(masters, std::greater{}, [&](const peer_search::answer& answer) {
    return std::pair{rank(answer), answer.replica.history.terms.current() == self.history.terms.current()};
  });
  const peer_search::answer* best = &masters.front();
  for (const auto& other : masters) {
    const term other_term = other.replica.history.terms.current();
    if (rank(other) == 0 || rank(other) != rank(*best) || other_term == best->replica.history.terms.current()) continue;
    if (best->replica.history.terms.current() != self.history.terms.current()) {
      report_refusal(
          event_kind::refused_master, other.replica.name,
          fmt::format("'{}' is master in term {} and '{}' in term {}: '{}' cannot know which one to follow. Stop one "
                      "of them and restart the other with --force",
                      best->replica.name, best->replica.history.terms.current(), other.replica.name, other_term,
                      self.name));
      return std::nullopt;
    }
  }
  // Ask this master even if the slave already knows that their histories are incompatible. The master then refuses,
  // and both replicas log the reason.
  return *best;
}

void master_finder::set_replica_set_from_search(instant now) {
  std::vector<replica_info> serving{{shared_.options.name, shared_.own_report}};
  for (const auto& answer : search_.answers()) {
    if (answer.replica.history.has_database() && answer.replica.history.database == shared_.history().database) {
      serving.push_back({answer.replica.name, answer.replica.report});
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

void master_finder::report_unlisted_copy(instant now) {
  if (!calling_copy_ || calling_copy_->round == shared_.memory.last_search_round || is_refused()) return;
  if (now >= calling_copy_->last_call + 2 * shared_.options.announce_interval) {
    calling_copy_.reset();
    return blocker_.reset();
  }
  const auto& copy = calling_copy_->master;
  blocker_ = conditions::unlisted_copy{copy.name, shared_.location_suffix(copy)};
}

void master_finder::handle_session_opened() {
  has_seen_master_exit_ = false;
  calling_copy_.reset();
  blocker_.reset();
}

void master_finder::report_refusal(event_kind kind, const std::string& replica, const std::string& text) {
  blocker_ = conditions::cannot_follow{text};
  if (std::exchange(last_failure_, text) != text) shared_.report(kind, replica, text);
}

void master_finder::reset_failures() {
  failures_ = 0;
  last_failure_.clear();
}

bool master_finder::is_refused() const noexcept {
  return blocker_ && std::holds_alternative<conditions::cannot_follow>(*blocker_);
}

}  // namespace muster::grid::replication
