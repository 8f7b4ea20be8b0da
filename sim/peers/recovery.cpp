#include "sim/peers/recovery.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "sim/faults.hpp"

namespace muster::sim::peers {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

namespace {

/// Long enough for three steps. The nodes remove dead members (`removal_timeout`). They contact the removed members, a
/// few in each `heal_interval`. Removed members that still run then rejoin (`join_retry_max`). The two minutes are a
/// fixed allowance for the last two steps.
duration convergence_timeout(const scenario& settings) {
  return 2 * settings.node_options.membership.removal_timeout + settings.node_options.membership.majority_delay +
         minutes{2};
}

duration departure_timeout(const scenario& settings) {
  return settings.node_options.drain_timeout + settings.node_options.membership.leave_timeout + seconds{1};
}

/// A node that had no room for some of its peers' registrations asks for them again once a minute.
constexpr duration refill_timeout = minutes{2};
constexpr duration quiet_period = seconds{15};
constexpr duration restart_delay_max = seconds{3};
/// The notice that a watched actor has ended is resent twice a second until the watcher's node confirms it.
constexpr duration termination_timeout = seconds{5};

}  // namespace

template <typename Condition>
bool recovery::wait_until(Condition condition, duration timeout) {
  return step_until(run_, condition, timeout, milliseconds{100});
}

void recovery::end_faults() {
  run_.net().all_links().set_quality({});
  run_.net().all_links().heal_all();
  run_.net().addresses().repair_routes();
  if (run_.defect() == sabotage::stays_cut) {
    // Cut all links of one node, because two nodes with a cut between them could still ping each other through a third.
    const node_index isolated_host = run_.at(0).host();
    for (node_index i = 0; i < run_.hosts(); ++i) {
      if (i == isolated_host) continue;
      run_.net().all_links().set_cut(isolated_host, i, true);
      run_.net().all_links().set_cut(i, isolated_host, true);
    }
  }
  run_.net().always_report_disconnects();
  // The checker must be told of a fault's end as well as its start, because messages may have been lost until now.
  run_.checks().messages().on_fault_everywhere();
  run_.set_restart_after_max(restart_delay_max);
  for (node_index i = 0; i < run_.size(); ++i) {
    run_.at(i).resume();
    if (!run_.at(i).is_running()) {
      run_.start_later(i, duration{static_cast<duration::rep>(run_.random().below(1'000'000'000))});
    }
  }
}

void recovery::kill_non_members() {
  for (node_index i = 0; i < run_.size(); ++i) {
    if (run_.at(i).has_ended()) run_.at(i).kill();
  }
}

bool recovery::is_one_cluster() {
  for (node_index i = 0; i < run_.size(); ++i) {
    const auto* core = run_.at(i).core();
    if (core == nullptr || core->phase() != cluster::phase::joined) return false;
    const auto status = core->membership_status();
    if (status.up != run_.size() || status.unreachable != 0) return false;
  }
  for (node_index i = 0; i < run_.size(); ++i) {
    const auto member_list = run_.at(i).core()->members();
    if (member_list->members.size() != run_.size()) return false;
    for (const auto& member : member_list->members) {
      const auto index = index_of_name(member.node.name);
      if (!index || !member.is_reachable || member.node != run_.at(*index).core()->self()) return false;
      if (member.address != address_of(run_.at(*index).host())) return false;
    }
  }
  return true;
}

bool recovery::listings_are_correct() {
  std::uint64_t expected_sum = 0;
  for (node_index i = 0; i < run_.size(); ++i) {
    const auto incarnation = gossip::incarnation{run_.at(i).core()->self().incarnation.value()};
    for (const auto& registration : run_.at(i).driver()->own_registrations()) {
      expected_sum +=
          hash_of_row(registration.key.view(), {{gossip::node_id{run_.at(i).name()}, incarnation}, registration.entry});
    }
  }
  for (node_index i = 0; i < run_.size(); ++i) {
    // The hashes of the registrations that this node lists must add up to `expected_sum`. The rows of its own actors
    // lack the node's incarnation, so take that from `self`.
    const auto& self = run_.at(i).core()->registrations().self();
    std::uint64_t listed_sum = 0;
    for (std::size_t k = 0; k < run_.settings().keys; ++k) {
      const auto rows = run_.at(i).driver()->published().find(any_key{key_of(k)});
      if (!rows) continue;
      rows->for_each([&](const receptionist::row& row) {
        if (!rows->is_reachable(row)) listed_sum += 1;  // An unreachable actor makes the comparison fail.
        listed_sum += hash_of_row(rows->key().view(),
                                  {row.origin->is_own ? self : row.origin->id, {row.path, row.incarnation, row.type}});
      });
    }
    if (listed_sum != expected_sum) return false;
    if (run_.at(i).core()->registrations().root_hash() != run_.at(0).core()->registrations().root_hash()) return false;
  }
  return true;
}

std::string recovery::describe_nodes() {
  std::string out;
  for (node_index i = 0; i < run_.size(); ++i) {
    const auto* core = run_.at(i).core();
    if (core == nullptr) {
      out += fmt::format("{} is down; ", run_.at(i).name());
      continue;
    }
    const auto status = core->membership_status();
    out += fmt::format("{} is {}, sees {} up and {} unreachable, has {} registrations, lists {} keys; ",
                       run_.at(i).name(), to_string(core->phase()), status.up, status.unreachable,
                       core->registrations().registration_count(), run_.at(i).driver()->published().key_count());
    if (out.size() > 1500) break;
  }
  return out;
}

void recovery::run() {
  run_.log().line(run_.clock().now(), "sim", "** all faults end");
  end_faults();
  const instant start_time = run_.clock().now();
  // With tight bounds (low limits on registrations or keys), the nodes can agree only if all registrations fit.
  if (run_.settings().has_tight_bounds()) workload_.reduce_registrations();
  // Let pending calls and departures finish.
  static_cast<void>(wait_until([] { return false; }, departure_timeout(run_.settings())));
  const auto has_converged = [this] {
    kill_non_members();
    return is_one_cluster() && listings_are_correct();
  };
  const duration timeout =
      convergence_timeout(run_.settings()) + (run_.settings().has_tight_bounds() ? refill_timeout : duration{});
  if (!wait_until(has_converged, timeout)) {
    run_.checks().on_violation(0, fmt::format("the cluster has not converged to the true registrations within {} s: {}",
                                              std::chrono::duration_cast<seconds>(timeout).count(), describe_nodes()));
    return;
  }
  run_.log().line(run_.clock().now(), "sim", "** all nodes have converged after {} ms",
                  std::chrono::duration_cast<milliseconds>(run_.clock().now() - start_time).count());

  const std::uint64_t listings_before = run_.checks().listings_sent();
  static_cast<void>(wait_until([] { return false; }, quiet_period));
  if (!run_.checks().violation().empty()) return;
  if (!is_one_cluster() || !listings_are_correct()) {
    run_.checks().on_violation(0, fmt::format("the cluster converged and then diverged: {}", describe_nodes()));
  } else if (run_.checks().listings_sent() != listings_before) {
    run_.checks().on_violation(0, fmt::format("{} listings were sent although nothing changed",
                                              run_.checks().listings_sent() - listings_before));
  } else {
    end_watches();
    if (run_.checks().violation().empty()) send_during_leave();
  }
}

void recovery::send_during_leave() {
  run_.checks().messages().on_settled();
  // Send one message between each pair of nodes, to check that the faults have left every link usable.
  for (node_index to = 0; to < run_.size(); ++to) {
    const auto registrations = run_.at(to).driver()->own_registrations();
    for (node_index from = 0; from < run_.size() && !registrations.empty(); ++from) {
      if (from != to) run_.at(from).tell_by_listing(any_key{registrations.begin()->key}, run_.at(to).name());
    }
  }
  static_cast<void>(wait_until([] { return false; }, seconds{1}));

  const node_index leaver = run_.random().below(run_.size());
  if (run_.random().chance(1, 3)) {
    workload_.withdraw_all(leaver);  // Also test leaving without registrations.
    static_cast<void>(wait_until([] { return false; }, seconds{1}));
  }
  const auto registrations = run_.at(leaver).driver()->own_registrations();
  run_.log().line(run_.clock().now(), "sim", "** {} leaves while others send messages to it", run_.at(leaver).name());
  for (std::size_t k = 0; k < run_.settings().keys; ++k) run_.at(leaver).tell_by_listing(any_key{key_of(k)});
  // Before `leaver` leaves, let the messages that it has just sent pass through its receptionist and cluster node.
  const duration two_hops = 2 * run_.settings().hop_time_max;
  static_cast<void>(step_until(run_, [] { return false; }, two_hops, two_hops));
  run_.at(leaver).leave();
  const instant deadline = run_.clock().now() + departure_timeout(run_.settings());
  while (!registrations.empty() && run_.clock().now() < deadline && run_.at(leaver).is_running() &&
         run_.checks().violation().empty()) {
    for (int i = 0; i < 4; ++i) {
      const node_index from = run_.random().below(run_.size());
      if (from != leaver) run_.at(from).tell_by_listing(any_key{registrations.begin()->key}, run_.at(leaver).name());
    }
    static_cast<void>(step_until(run_, [] { return false; }, milliseconds{3}, milliseconds{3}));
  }
  static_cast<void>(wait_until([] { return false; }, message_checker::delivery_timeout));
  if (!wait_until([this] { return is_one_cluster() && listings_are_correct(); },
                  convergence_timeout(run_.settings()))) {
    run_.checks().on_violation(
        0, fmt::format("the cluster has not converged after a node left and restarted: {}", describe_nodes()));
  }
  run_.checks().messages().check();
}

void recovery::end_watches() {
  workload_.stop_all_watchable();
  const auto remaining_watches = [this] {
    std::size_t out = 0;
    for (node_index i = 0; i < run_.size(); ++i) {
      const auto& remote_actors = run_.at(i).core()->actors();
      out += remote_actors.watch_count() + remote_actors.incoming_watch_count();
    }
    return out;
  };
  static_cast<void>(wait_until([&] { return remaining_watches() == 0 && run_.checks().watches().overdue().empty(); },
                               termination_timeout));
  if (!run_.checks().violation().empty()) return;
  if (const std::string overdue = run_.checks().watches().overdue(); !overdue.empty()) {
    run_.checks().on_violation(0, overdue);
  } else if (remaining_watches() != 0) {
    run_.checks().on_violation(
        0, fmt::format("all watched actors have ended, but {} watches remain", remaining_watches()));
  }
}

}  // namespace muster::sim::peers
