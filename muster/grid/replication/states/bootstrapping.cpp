#include "muster/grid/replication/states/bootstrapping.hpp"

#include <tuple>

#include <fmt/ranges.h>

#include "muster/grid/replication/checks/history_checks.hpp"

namespace muster::grid::replication {
namespace {

result<void> already_bootstrapping(const std::string& rival) {
  return fail(errc::conflict, "server agent '{}' is already bootstrapping the grid", rival);
}

}  // namespace

result<void> check_bootstrap(const shared_state& shared, const record_watch& arbiter, instant now) {
  const auto& options = shared.options;
  const bool has_data = shared.history().has_database() || shared.journal.meta().lost;
  if (const auto holder = has_data ? options.name : shared.emptiness.replica_with_data(now)) {
    return fail(errc::already_exists, "the grid is already bootstrapped: replica '{}' has a database", *holder);
  }
  if (options.has_arbiter) {
    return fail(
        errc::conflict,
        "a grid with an arbiter bootstraps itself as soon as all its replicas run, and needs no `muster bootstrap`{}",
        arbiter.fault() ? "; but " + shared.text_of(*arbiter.fault()) : "");
  }
  if (options.can_bootstrap) return {};
  return fail(errc::conflict,
              "replica '{}' is not a server agent with --join, so `muster bootstrap` does not apply to it",
              options.name);
}

void bootstrapping::begin_asking(instant now) {
  shared_.emptiness.forget_answers();
  first_round_ = shared_.memory.last_search_round + 1;
  // Allow time for several searches. A replica that has just started answers only after its own first search, and an
  // unreachable replica makes each search run until its timeout.
  gives_up_at_ = now + 4 * shared_.options.search_timeout;
}

void bootstrapping::observe(const self_description& other, instant now) {
  if (!is_starting_master(other) || other.history.has_database()) return;
  if (std::tie(shared_.options.name, shared_.incarnation) < std::tie(other.name, other.incarnation)) {
    return begin_asking(now);
  }
  withdraw(already_bootstrapping(other.name));
}

void bootstrapping::handle_message(peer_id from, message& received, instant now) {
  if (const auto* answer = std::get_if<description>(&received)) search_.handle_description(from, *answer, now);
  role_state::handle_message(from, received, now);
}

void bootstrapping::advance(instant now) {
  if (const auto allowed = check_bootstrap(shared_, arbiter_, now); !allowed) return withdraw(allowed);
  if (now < next_deadline()) return;
  if (!search_.is_running()) return search_.begin(shared_, now, shared_.options.search_timeout);
  search_.cancel();
  next_search_at_ = now + shared_.options.retry_delay_min;
  const auto round = shared_.memory.last_search_round;
  if (shared_.contacts.awaits_lookup(round)) return begin_asking(now);
  const auto counted = check_all_counted(now);
  if (!counts_round(round) || (!counted && now < gives_up_at_)) return;
  if (!counted && !is_forced_) return withdraw(counted);
  // Remember the replicas that answered, so that the new master reports them as missing until they follow it.
  for (const auto& other : search_.descriptions()) shared_.journal.remember_replica({other.name, other.report}, now);
  leave(to::starting{.as = to::starting::cause::designation});
}

result<void> bootstrapping::check_all_counted(instant now) const {
  if (const auto rival = shared_.emptiness.other_candidate(now)) return already_bootstrapping(*rival);
  const auto silent = shared_.emptiness.silent_locators(now);
  if (silent.empty()) return {};
  if (auto accepted = shared_.contacts.check_locators(); !accepted) return accepted;
  if (auto direct = shared_.contacts.check_not_forwarded(); !direct) {
    return fail(errc::conflict, "no grid was created, because {}", direct.error().message);
  }
  return fail(errc::conflict,
              "no grid was created, because no server agent answers at `{}`; start all those that --join lists, with "
              "--advertise if they are behind NAT, or use --force if you are sure that none of them has data",
              fmt::join(silent, "` or `"));
}

void bootstrapping::withdraw(const result<void>& reason) {
  shared_.operation.finish(reason);
  leave(to::starting{});
}

}  // namespace muster::grid::replication
