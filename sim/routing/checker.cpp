#include "sim/routing/checker.hpp"

#include <algorithm>
#include <chrono>
#include <set>

namespace muster::sim::routing {
namespace {

using programs::process;

constexpr duration time_to_meet = std::chrono::seconds{3};
constexpr duration time_to_deliver = std::chrono::milliseconds{500};

}  // namespace

void checker::handle_start(const process& started, bool has_role) {
  programs_[&started] = {site_.clock.now(), has_role};
}

receiver& checker::add_receiver(const process& host, bool is_worker) {
  return receivers_.emplace_back(receiver{.host = &host, .is_worker = is_worker, .since = site_.clock.now()});
}

std::uint64_t checker::handle_job(const process& sender, const any_ref& routee) {
  const std::uint64_t number = messages_.size();
  messages_.push_back({&sender});
  const instant at = site_.clock.now();
  site_.log.line(at, sender.name, "sends job {} to {}", number, routee.address());
  const auto found =
      std::ranges::find(receivers_, routee.address(), [](const receiver& entry) { return entry.ref.address(); });
  const receiver* const worker = found == receivers_.end() ? nullptr : &*found;
  const auto count_dead_letters = [&sender, worker] {
    return sender.system->dead_letters().count() +
           (worker != nullptr ? worker->host->system->dead_letters().count() : 0);
  };
  site_.clock.at(at + time_to_deliver, [=, this, before = count_dead_letters()] {
    if (!site_.violation.empty()) return;  // the run is over, and the systems may be gone
    if (!messages_[number].handled_by.empty() || !site_.is_fault_free(at, site_.clock.now())) return;
    if (worker != nullptr && worker->is_retired && count_dead_letters() > before) return;
    site_.violate("job {} is lost without a fault", number);
  });
  return number;
}

std::uint64_t checker::handle_publication(const process& sender) {
  const std::uint64_t number = messages_.size();
  messages_.push_back({&sender});
  const instant at = site_.clock.now();
  site_.log.line(at, sender.name, "publishes {}", number);
  site_.clock.at(at + time_to_deliver, [this, &sender, number, at] {
    for (const receiver& target : receivers_) {
      if (target.is_worker || !is_established(target, sender, at)) continue;
      if (std::ranges::count(messages_[number].handled_by, &target) == 0) {
        site_.violate("{} misses publication {} without a fault", target.ref.address(), number);
      }
    }
  });
  return number;
}

void checker::handle_receipt(receiver& by, std::uint64_t number) {
  if (by.host->state == process::lifecycle::killed) return;
  site_.log.line(site_.clock.now(), by.host->name, "{} handles {}", by.ref, number);
  ++site_.work_done;
  sent_message& sent = messages_.at(number);
  if (by.is_worker ? !sent.handled_by.empty() : std::ranges::count(sent.handled_by, &by) > 0) {
    site_.violate("message {} is handled twice", number);
  }
  sent.handled_by.push_back(&by);
  if (by.is_worker && !programs_.at(by.host).has_role) {
    site_.violate("job {} went to {}, which lacks the role", number, by.host->name);
  }
  if (const std::uint64_t last = std::exchange(by.last_number_from[sent.sender], number); last > number) {
    site_.violate("{} gets {} after {}, out of order", by.ref.address(), number, last);
  }
}

void checker::check_routees(const process& owner, std::span<const any_ref> routees) {
  for (const receiver& target : receivers_) {
    if (!target.is_worker || !is_established(target, owner, site_.clock.now())) continue;
    if (std::ranges::count(routees, target.ref.address(), &any_ref::address) != 1) {
      site_.violate("the router of {} does not list {}", owner.name, target.ref.address());
    }
  }
}

void checker::check_at_quiet(const process& owner, std::size_t routee_count, std::size_t topic_node_count) {
  std::set<const process*> working;
  std::set<const process*> subscribing;
  for (const receiver& target : receivers_) {
    if (is_eligible(target)) (target.is_worker ? working : subscribing).insert(target.host);
  }
  if (routee_count != working.size() || topic_node_count != subscribing.size()) {
    site_.violate("in the quiet cluster, {} routes to {} of {} workers and publishes to {} of {} nodes", owner.name,
                  routee_count, working.size(), topic_node_count, subscribing.size());
  }
}

bool checker::is_established(const receiver& target, const process& sender, instant at) const {
  return is_eligible(target) && std::max(target.since, programs_.at(&sender).since) + time_to_meet <= at &&
         site_.is_fault_free(at, site_.clock.now());
}

bool checker::is_eligible(const receiver& target) const {
  return !target.is_retired && target.host->state == process::lifecycle::running &&
         (!target.is_worker || programs_.at(target.host).has_role);
}

}  // namespace muster::sim::routing
