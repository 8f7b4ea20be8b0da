#include "muster/grid/replication/startup/bootstrap.hpp"

#include <tuple>
#include <utility>

#include <fmt/ranges.h>

namespace muster::replication {

result<void> bootstrap::check_allowed(instant now) const {
  const auto& options = shared_.options;
  const bool has_data = shared_.history().has_database() || shared_.journal.meta().lost;
  if (const auto holder = has_data ? options.name : others_.replica_with_data(now)) {
    return fail(errc::conflict, "the grid is already bootstrapped: server '{}' has a database", *holder);
  }
  if (options.has_arbiter) {
    return fail(errc::conflict, "a grid with an arbiter bootstraps itself as soon as all its servers run{}",
                shared_.arbiter_trouble.empty() ? "" : "; but " + shared_.arbiter_trouble);
  }
  if (options.can_bootstrap) return {};
  return fail(errc::conflict, "replica '{}' is not a server agent with --join", options.name);
}

void bootstrap::handle_request(ticket id, bool force, instant now) {
  if (const auto allowed = check_allowed(now); !allowed) return shared_.complete(id, fail(allowed.error()));
  if (shared_.phase() != phase::searching || shared_.current_step_owner != step_owner::none) {
    return shared_.complete(
        id, fail(errc::conflict, "server '{}' is already bootstrapping or joining a grid", shared_.options.name));
  }
  MUSTER_INVARIANT(stage_ == stage::idle, "a candidate is not a slave");
  follower_->stand_for_master();
  follower_->retire();
  shared_.transit(role_event::ask);
  caller_ = id;
  is_forced_ = force;
  begin_asking(now);
}

void bootstrap::begin_asking(instant now) {
  stage_ = stage::asking;
  others_.forget_answers();
  first_round_ = shared_.last_discovery_round + 1;
  // A server that has just started answers only after its own first search, and a silent one prolongs each search.
  gives_up_at_ = now + 4 * shared_.options.discovery_timeout;
}

void bootstrap::observe(const self_description& other, instant now) {
  if (shared_.history().has_database()) return;
  others_.observe(other, now);
  if (stage_ != stage::asking || !is_starting_master(other) || other.history.has_database()) return;
  if (std::tie(shared_.options.name, shared_.incarnation) < std::tie(other.name, other.incarnation)) {
    return begin_asking(now);
  }
  withdraw(fail(errc::conflict, "server '{}' is already bootstrapping the grid", other.name), now);
}

void bootstrap::handle_description(peer_id from, const description& received, instant now) {
  search_.handle_description(from, received, now);
}

void bootstrap::handle_locator_answer(const std::string& locator, std::uint64_t round, instant now) {
  if (stage_ == stage::asking && round >= first_round_) others_.handle_locator_answer(locator, now);
}

void bootstrap::proceed(instant now) {
  if (stage_ == stage::asking) judge_answers(now);
  if (stage_ == stage::creating && shared_.history().has_database()) finish({});
  if (stage_ == stage::creating && shared_.role() == role::slave) {
    finish(fail(errc::conflict, "'{}' has not created a grid: {}", shared_.options.name, starter_.objection()));
  }
}

instant bootstrap::next_deadline() const noexcept {
  if (stage_ != stage::asking) return instant_never;
  return search_.is_running() ? search_.deadline() : next_search_at_;
}

void bootstrap::judge_answers(instant now) {
  if (const auto allowed = check_allowed(now); !allowed) return withdraw(allowed, now);
  if (now < next_deadline()) return;
  if (!search_.is_running()) return search_.begin(shared_, now, shared_.options.discovery_timeout);
  search_.cancel();
  next_search_at_ = now + shared_.options.retry_delay_min;
  const auto silent = others_.silent_locators(now);
  if (shared_.last_discovery_round < first_round_ || (!silent.empty() && now < gives_up_at_)) return;
  if (!silent.empty() && !is_forced_) {
    if (const auto accepted = shared_.contacts.check_locators(); !accepted) return withdraw(accepted, now);
    return withdraw(fail(errc::conflict,
                         "no server answers at `{}`; start all servers of --join, or use --force if you are sure that "
                         "none of them has data",
                         fmt::join(silent, "` or `")),
                    now);
  }
  // The new master reports these replicas as missing until they follow it.
  for (const auto& other : search_.descriptions()) shared_.journal.remember_replica({other.name, other.endpoints}, now);
  stage_ = stage::creating;
  starter_.promote(/*asks_others=*/false, /*force=*/false, now);
}

void bootstrap::withdraw(const result<void>& reason, instant now) {
  search_.cancel();
  starter_.start_as(role::slave, now);
  finish(reason);
}

void bootstrap::finish(const result<void>& outcome) {
  if (std::exchange(stage_, stage::idle) == stage::idle) return;
  shared_.complete(caller_, outcome.map([] { return serial{}; }));
}

void bootstrap::update_advice(instant now) {
  auto& advice = shared_.bootstrap_advice;
  if (shared_.history().has_database() || !check_allowed(now)) return advice.clear();
  const bool has_found_no_master = shared_.phase() == phase::searching && follower_->search_end();
  if (!advice.empty() || (stage_ == stage::idle && !has_found_no_master)) return;
  advice = fmt::format(
      "server '{}' is empty, and has found no server with data; to create a new grid, run `muster bootstrap` once on "
      "one server; if the grid has existed before, start its other servers or restore a backup instead",
      shared_.options.name);
  shared_.report(event_kind::no_master, "", advice);
}

}  // namespace muster::replication
