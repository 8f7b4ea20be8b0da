#include "muster/grid/registry/services/loopback_checks.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/grid/catalog/registration_rules.hpp"

namespace muster::grid::registry {
namespace {

constexpr std::string_view runner_prefix = "replica ";
/// Limits the timeout of a check that a slave runs for the master, because the master's request to the slave also times
/// out.
constexpr std::int64_t delegated_timeout_ms_max = 9000;
/// How long a check keeps its last status while the replica that runs it does not answer. This keeps a restart of the
/// replica from making its machine's instances critical.
constexpr duration runner_absence_max = std::chrono::seconds{15};

node::protocol::inspection_result to_reply(const services::probe_outcome& outcome) {
  bytes content{static_cast<std::uint8_t>(outcome.status), static_cast<std::uint8_t>(outcome.was_heard ? 1 : 0)};
  content.insert(content.end(), outcome.output.begin(), outcome.output.end());
  return node::protocol::facet_reply{/*is_ok=*/true, std::move(content)};
}

std::optional<services::probe_outcome> from_reply(const result<node::protocol::inspection_result>& answer) {
  const auto* reply = answer ? std::get_if<node::protocol::facet_reply>(&*answer) : nullptr;
  if (reply == nullptr || reply->results.size() < 2 || reply->results[0] >= catalog::health_names.size()) {
    return std::nullopt;
  }
  const auto& content = reply->results;
  return services::probe_outcome{
      static_cast<catalog::health>(content[0]), {content.begin() + 2, content.end()}, content[1] != 0};
}

}  // namespace

loopback_checks::loopback_checks(executor& strand, state_source current, replica_inspections& inspections,
                                 prober* runner)
    : strand_{strand}, current_{std::move(current)}, inspections_{inspections}, prober_{runner} {
  inspections_.offer_checks(std::bind_front(&loopback_checks::run_for_master, this));
}

catalog::check_origin loopback_checks::origin_at(const replica_report& replica) {
  return {fmt::format("{}{}", runner_prefix, replica.published.name), replica.host};
}

void loopback_checks::run(const services::probe& wanted, const probe_done& done) {
  const auto& origin = wanted.check.origin.address;
  if (!origin.starts_with(runner_prefix)) return prober_->run(wanted, done);
  const auto replica = origin.substr(runner_prefix.size());
  replica == current_()->own_report->published.name ? run_here(wanted, done) : run_at(replica, wanted, done);
}

void loopback_checks::run_at(const std::string& replica, const services::probe& wanted, const probe_done& done) {
  const node::protocol::facet_call call{std::string{replica_inspections::check_facet}, wanted.check.id};
  inspections_.inspect(replica, call, [this, &strand = strand_, replica, wanted, done](const auto& answer) {
    strand.post([this, replica, wanted, done, outcome = from_reply(answer)] {
      if (!outcome) return run_without(replica, wanted, done);
      missed_since_.erase(replica);
      done(*outcome);
    });
  });
}

void loopback_checks::run_without(const std::string& replica, const services::probe& wanted, const probe_done& done) {
  const auto now = strand_.now();
  const auto state = current_();
  const auto* owner = state->view.state.services().find_owner_of_check(wanted.check.id);
  if (now < missed_since_.try_emplace(replica, now).first->second + runner_absence_max && owner != nullptr) {
    const auto& last = owner->find_check(wanted.check.id)->last;
    return done({last.status, last.output, /*was_heard=*/true});
  }
  if (wanted.check.origin.machine == prober_->own_machine()->name) return run_here(wanted, done);
  done({catalog::health::critical, fmt::format("replica '{}', which runs this check, does not answer", replica)});
}

void loopback_checks::run_for_master(const std::string& check_id, const node::protocol::inspection_done& done) {
  const auto state = current_();
  const auto* owner = state->view.state.services().find_owner_of_check(check_id);
  auto check = owner != nullptr ? owner->find_check(check_id)->definition : catalog::check_definition{};
  const auto target = target_of(check);
  if (!target || prober_ == nullptr || check.origin.address != origin_at(*state->own_report).address) {
    return done(fail(
        errc::not_found,
        "this replica does not run the check '{}', because the check is unknown here or assigned to another replica",
        check_id));
  }
  if (check.timeout_ms == 0 || check.timeout_ms > delegated_timeout_ms_max) check.timeout_ms = delegated_timeout_ms_max;
  run_here({.key = check_id, .check = std::move(check), .targets = {*target}},
           [done](const services::probe_outcome& outcome) { done(to_reply(outcome)); });
}

void loopback_checks::run_here(services::probe wanted, const probe_done& done) {
  // Use the machine's current name, which may have changed since the check was registered.
  wanted.check.origin.machine = prober_->own_machine()->name;
  prober_->run(wanted, done);
}

}  // namespace muster::grid::registry
