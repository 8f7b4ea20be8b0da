#include "sim/routing/checker.hpp"

#include <algorithm>
#include <chrono>
#include <set>

namespace muster::sim::routing {
namespace {

using programs::process;

constexpr duration discovery_timeout = std::chrono::seconds{3};
constexpr duration delivery_timeout = std::chrono::milliseconds{500};

}  // namespace

void checker::record_start(const process& started, bool has_role) {
  programs_[&started] = {run_.clock.now(), has_role};
}

receiver& checker::add_receiver(const process& host, bool is_worker) {
  return receivers_.emplace_back(receiver{.host = &host, .is_worker = is_worker, .started_at = run_.clock.now()});
}

std::uint64_t checker::record_job(const process& sender, const any_ref& routee) {
  const std::uint64_t number = messages_.size();
  messages_.push_back({&sender});
  const instant sent_at = run_.clock.now();
  run_.log.line(sent_at, sender.name, "sends job {} to {}", number, routee.address());
  const auto found =
      std::ranges::find(receivers_, routee.address(), [](const receiver& entry) { return entry.ref.address(); });
  const receiver* const worker = found == receivers_.end() ? nullptr : &*found;
  const auto count_dead_letters = [&sender, worker] {
    return sender.system->dead_letters().count() +
           (worker != nullptr ? worker->host->system->dead_letters().count() : 0);
  };
  run_.clock.at(sent_at + delivery_timeout, [=, this, dead_letters_before = count_dead_letters()] {
    if (!run_.violation.empty()) return;  // the run is over, and the actor systems may be destroyed
    if (!messages_[number].handled_by.empty() || !run_.is_fault_free(sent_at, run_.clock.now())) return;
    if (worker != nullptr && worker->is_retired && count_dead_letters() > dead_letters_before) return;
    run_.report_violation("job {} is lost without a fault", number);
  });
  return number;
}

std::uint64_t checker::record_publication(const process& sender) {
  const std::uint64_t number = messages_.size();
  messages_.push_back({&sender});
  const instant sent_at = run_.clock.now();
  run_.log.line(sent_at, sender.name, "publishes {}", number);
  run_.clock.at(sent_at + delivery_timeout, [this, &sender, number, sent_at] {
    for (const receiver& target : receivers_) {
      if (target.is_worker || !is_established(target, sender, sent_at)) continue;
      if (std::ranges::count(messages_[number].handled_by, &target) == 0) {
        run_.report_violation("{} misses publication {} without a fault", target.ref.address(), number);
      }
    }
  });
  return number;
}

void checker::record_receipt(receiver& target, std::uint64_t number) {
  if (target.host->state == process::lifecycle::killed) return;
  run_.log.line(run_.clock.now(), target.host->name, "{} handles {}", target.ref, number);
  ++run_.work_done;
  sent_message& sent = messages_.at(number);
  if (target.is_worker ? !sent.handled_by.empty() : std::ranges::count(sent.handled_by, &target) > 0) {
    run_.report_violation("message {} is handled twice", number);
  }
  sent.handled_by.push_back(&target);
  if (target.is_worker && !programs_.at(target.host).has_role) {
    run_.report_violation("job {} went to {}, which lacks the role", number, target.host->name);
  }
  if (const std::uint64_t last = std::exchange(target.last_number_from[sent.sender], number); last > number) {
    run_.report_violation("{} gets {} after {}, out of order", target.ref.address(), number, last);
  }
}

void checker::check_routees(const process& host, std::span<const any_ref> routees) {
  for (const receiver& target : receivers_) {
    if (!target.is_worker || !is_established(target, host, run_.clock.now())) continue;
    if (std::ranges::count(routees, target.ref.address(), &any_ref::address) != 1) {
      run_.report_violation("the router of {} does not list {}", host.name, target.ref.address());
    }
  }
}

void checker::check_when_settled(const process& host, std::size_t routee_count, std::size_t topic_node_count) {
  std::set<const process*> worker_hosts;
  std::set<const process*> subscriber_hosts;
  for (const receiver& target : receivers_) {
    if (should_get_messages(target)) (target.is_worker ? worker_hosts : subscriber_hosts).insert(target.host);
  }
  if (routee_count != worker_hosts.size() || topic_node_count != subscriber_hosts.size()) {
    run_.report_violation("in the quiet cluster, {} routes to {} of {} workers and publishes to {} of {} nodes",
                          host.name, routee_count, worker_hosts.size(), topic_node_count, subscriber_hosts.size());
  }
}

bool checker::is_established(const receiver& target, const process& sender, instant sent_at) const {
  return should_get_messages(target) &&
         std::max(target.started_at, programs_.at(&sender).started_at) + discovery_timeout <= sent_at &&
         run_.is_fault_free(sent_at, run_.clock.now());
}

bool checker::should_get_messages(const receiver& target) const {
  return !target.is_retired && target.host->state == process::lifecycle::running &&
         (!target.is_worker || programs_.at(target.host).has_role);
}

}  // namespace muster::sim::routing
