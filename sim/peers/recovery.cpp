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

/// Within this time the nodes can remove dead members (removal_timeout) and contact removed members a few at a time
/// (heal_interval), and the removed members that still run can rejoin (join_retry_max).
duration converges_within(const scenario& settings) {
  return 2 * settings.node_options.membership.removal_timeout + settings.node_options.membership.majority_delay +
         minutes{2};
}

duration leaves_within(const scenario& settings) {
  return settings.node_options.drain_timeout + settings.node_options.membership.leave_timeout + seconds{1};
}

/// If a limit has made a node skip some registrations, the node asks for them again once a minute.
constexpr duration fills_within = minutes{2};
constexpr duration stays_quiet_for = seconds{15};
constexpr duration comes_up_within = seconds{3};
/// The notice that a watched actor has ended is resent twice a second until the watcher's node confirms it.
constexpr duration ends_are_reported_within = seconds{5};

}  // namespace

template <typename Condition>
bool recovery::wait_until(Condition holds, duration bound) {
  return step_until(site_, holds, bound, milliseconds{100});
}

void recovery::heal() {
  site_.net().all_links().set_quality({});
  site_.net().all_links().heal_all();
  if (site_.defect() == sabotage::stays_cut) {
    // Cut all links of one node, because two nodes with a cut between them could still ping each other through a third.
    const node_index alone = site_.at(0).host();
    for (node_index i = 0; i < site_.hosts(); ++i) {
      if (i == alone) continue;
      site_.net().all_links().set_cut(alone, i, true);
      site_.net().all_links().set_cut(i, alone, true);
    }
  }
  site_.net().always_report_disconnects();
  site_.checks().messages().on_fault_everywhere();
  site_.set_restart_after(comes_up_within);
  for (node_index i = 0; i < site_.size(); ++i) {
    site_.at(i).resume();
    if (!site_.at(i).is_running()) {
      site_.start_later(i, duration{static_cast<duration::rep>(site_.random().below(1'000'000'000))});
    }
  }
}

void recovery::restart_ended() {
  for (node_index i = 0; i < site_.size(); ++i) {
    if (site_.at(i).has_ended()) site_.at(i).kill();
  }
}

bool recovery::is_one_cluster() {
  for (node_index i = 0; i < site_.size(); ++i) {
    const auto* core = site_.at(i).core();
    if (core == nullptr || core->phase() != cluster::phase::joined) return false;
    const auto status = core->membership_status();
    if (status.up != site_.size() || status.unreachable != 0) return false;
  }
  for (node_index i = 0; i < site_.size(); ++i) {
    const auto seen = site_.at(i).core()->members();
    if (seen->members.size() != site_.size()) return false;
    for (const auto& member : seen->members) {
      const auto index = index_of_name(member.node.name);
      if (!index || !member.is_reachable || member.node != site_.at(*index).core()->self()) return false;
      if (member.address != address_of(site_.at(*index).host())) return false;
    }
  }
  return true;
}

bool recovery::listings_are_correct() {
  std::uint64_t sum = 0;
  for (node_index i = 0; i < site_.size(); ++i) {
    const auto life = gossip::incarnation{site_.at(i).core()->self().incarnation.value()};
    for (const auto& registration : site_.at(i).driver()->own()) {
      sum += hash_of_row(registration.key.view(), {{gossip::node_id{site_.at(i).name()}, life}, registration.entry});
    }
  }
  for (node_index i = 0; i < site_.size(); ++i) {
    // Compute the same checksum over the registrations that this node lists. Its own registrations count with its
    // current incarnation.
    const auto& self = site_.at(i).core()->registrations().self();
    std::uint64_t listed = 0;
    for (std::size_t k = 0; k < site_.settings().keys; ++k) {
      const auto rows = site_.at(i).driver()->published().find(any_key{key_of(k)});
      if (!rows) continue;
      rows->for_each([&](const receptionist::row& row) {
        if (!rows->is_reachable(row)) listed += 1;
        listed += hash_of_row(rows->key().view(),
                              {row.origin->is_own ? self : row.origin->id, {row.path, row.incarnation, row.type}});
      });
    }
    if (listed != sum) return false;
    if (site_.at(i).core()->registrations().root_hash() != site_.at(0).core()->registrations().root_hash()) {
      return false;
    }
  }
  return true;
}

std::string recovery::describe_all() {
  std::string out;
  for (node_index i = 0; i < site_.size(); ++i) {
    const auto* core = site_.at(i).core();
    if (core == nullptr) {
      out += fmt::format("{} is down; ", site_.at(i).name());
      continue;
    }
    const auto status = core->membership_status();
    out += fmt::format("{} is {}, sees {} up and {} unreachable, has {} registrations, lists {} keys; ",
                       site_.at(i).name(), to_string(core->phase()), status.up, status.unreachable,
                       core->registrations().registration_count(), site_.at(i).driver()->published().key_count());
    if (out.size() > 1500) break;
  }
  return out;
}

void recovery::run() {
  site_.log().line(site_.clock().now(), "sim", "** all faults end");
  heal();
  const instant began = site_.clock().now();
  if (site_.settings().has_tight_bounds()) callers_.make_room();
  // Let pending calls and leaves finish.
  static_cast<void>(wait_until([] { return false; }, leaves_within(site_.settings())));
  const auto has_converged = [this] {
    restart_ended();
    return is_one_cluster() && listings_are_correct();
  };
  const duration bound =
      converges_within(site_.settings()) + (site_.settings().has_tight_bounds() ? fills_within : duration{});
  if (!wait_until(has_converged, bound)) {
    site_.checks().on_violation(0,
                                fmt::format("the cluster has not converged to the true registrations within {} s: {}",
                                            std::chrono::duration_cast<seconds>(bound).count(), describe_all()));
    return;
  }
  site_.log().line(site_.clock().now(), "sim", "** all nodes have converged after {} ms",
                   std::chrono::duration_cast<milliseconds>(site_.clock().now() - began).count());

  const std::uint64_t told = site_.checks().listings_sent();
  static_cast<void>(wait_until([] { return false; }, stays_quiet_for));
  if (!site_.checks().violation().empty()) return;
  if (!is_one_cluster() || !listings_are_correct()) {
    site_.checks().on_violation(0, fmt::format("the cluster converged and then diverged: {}", describe_all()));
  } else if (site_.checks().listings_sent() != told) {
    site_.checks().on_violation(
        0, fmt::format("{} listings were sent although nothing changed", site_.checks().listings_sent() - told));
  } else {
    end_watches();
    if (site_.checks().violation().empty()) serve_listings();
  }
}

void recovery::serve_listings() {
  site_.checks().messages().on_settled();
  // Send one message between each pair of nodes. Messages are numbered, so this one shows its receiver which earlier
  // ones are missing. The receiver stops waiting for those after `gap_timeout`.
  for (node_index to = 0; to < site_.size(); ++to) {
    const auto own = site_.at(to).driver()->own();
    for (node_index from = 0; from < site_.size() && !own.empty(); ++from) {
      if (from != to) site_.at(from).tell_by_listing(any_key{own.begin()->key}, site_.at(to).name());
    }
  }
  static_cast<void>(wait_until([] { return false; }, seconds{1}));

  const node_index leaver = site_.random().below(site_.size());
  if (site_.random().chance(1, 3)) {
    callers_.withdraw_all(leaver);  // Covers leaving without registrations.
    static_cast<void>(wait_until([] { return false; }, seconds{1}));
  }
  const auto own = site_.at(leaver).driver()->own();
  site_.log().line(site_.clock().now(), "sim", "** {} leaves while others send messages to it",
                   site_.at(leaver).name());
  for (std::size_t k = 0; k < site_.settings().keys; ++k) site_.at(leaver).tell_by_listing(any_key{key_of(k)});
  // Before `leaver` leaves, let the messages that it has just sent pass through its receptionist and cluster node.
  const duration hops = 2 * site_.settings().hop_time_max;
  static_cast<void>(step_until(
      site_, [] { return false; }, hops, hops));
  site_.at(leaver).leave();
  const instant until = site_.clock().now() + leaves_within(site_.settings());
  while (!own.empty() && site_.clock().now() < until && site_.at(leaver).is_running() &&
         site_.checks().violation().empty()) {
    for (int callers = 0; callers < 4; ++callers) {
      const node_index from = site_.random().below(site_.size());
      if (from != leaver) site_.at(from).tell_by_listing(any_key{own.begin()->key}, site_.at(leaver).name());
    }
    static_cast<void>(step_until(
        site_, [] { return false; }, milliseconds{3}, milliseconds{3}));
  }
  static_cast<void>(wait_until([] { return false; }, message_checker::delivery_timeout));
  if (!wait_until([this] { return is_one_cluster() && listings_are_correct(); }, converges_within(site_.settings()))) {
    site_.checks().on_violation(
        0, fmt::format("the cluster has not converged after a node left and restarted: {}", describe_all()));
  }
  site_.checks().messages().check();
}

void recovery::end_watches() {
  callers_.stop_watched();
  const auto remembered = [this] {
    std::size_t out = 0;
    for (node_index i = 0; i < site_.size(); ++i) {
      const auto& all = site_.at(i).core()->actors();
      out += all.watch_count() + all.watched_count();
    }
    return out;
  };
  static_cast<void>(wait_until([&] { return remembered() == 0 && site_.checks().watches().overdue().empty(); },
                               ends_are_reported_within));
  if (!site_.checks().violation().empty()) return;
  if (const std::string overdue = site_.checks().watches().overdue(); !overdue.empty()) {
    site_.checks().on_violation(0, overdue);
  } else if (remembered() != 0) {
    site_.checks().on_violation(0, fmt::format("all watched actors have ended, but {} watches remain", remembered()));
  }
}

}  // namespace muster::sim::peers
