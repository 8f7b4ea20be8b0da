#include "muster/grid/services/agents/feed.hpp"

#include <algorithm>
#include "muster/base/invariant.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"
#include "muster/grid/services/agents/differences.hpp"

namespace muster::grid::services::agents {

void feed::handle(link_id link, const subscribe& message) {
  handle(link, unsubscribe{});
  topics_of_[link];
  new_subscribers_.insert(link);
  handle(link, change_topics{.added = message.topics});
}

void feed::handle(link_id link, const change_topics& message) {
  const auto found = topics_of_.find(link);
  if (found == topics_of_.end()) return;
  auto& topics = found->second;
  for (const auto& topic : message.dropped) {
    if (topics.erase(topic) != 0) drop_topic(link, topic);
  }
  for (const auto& topic : message.added) {
    // Ignore a topic if its name is too long or the agent has too many topics. An agent that reaches these limits is
    // expected to subscribe to `everything` instead.
    const auto named_topics = topics.size() - topics.count(std::string{everything});
    const bool is_allowed = topic == everything || (named_topics < topics_max && topic.size() <= topic_bytes_max);
    if (is_allowed && topics.insert(topic).second) new_followers_[topic].insert(link);
  }
}

void feed::handle(link_id link, const change_machine_watches& message) {
  auto& machines = machines_of_[link];
  for (const auto& machine : message.dropped) {
    if (machines.erase(machine) == 0) continue;
    const auto found = machine_watches_.find(machine);
    MUSTER_INVARIANT(found != machine_watches_.end(), "both indices have the same machine watches");
    found->second.followers.erase(link);
    found->second.newcomers.erase(link);
  }
  for (const auto& machine : message.added) {
    const bool is_allowed = machines.size() < report_table::agents_max && machine.size() <= topic_bytes_max;
    if (is_allowed && machines.insert(machine).second) machine_watches_[machine].newcomers.insert(link);
  }
}

void feed::forget(link_id link) {
  handle(link, unsubscribe{});
  const auto& machines = machines_of_[link];
  handle(link, change_machine_watches{.dropped = {machines.begin(), machines.end()}});
  machines_of_.erase(link);
}

void feed::handle(link_id link, const unsubscribe& /*message*/) {
  const auto entry = topics_of_.extract(link);
  if (entry.empty()) return;
  for (const auto& topic : entry.mapped()) drop_topic(link, topic);
  subscribers_.erase(link);
  new_subscribers_.erase(link);
}

void feed::drop_topic(link_id link, const std::string& topic) {
  for (auto* by_topic : {&followers_, &new_followers_}) {
    const auto found = by_topic->find(topic);
    if (found != by_topic->end() && found->second.erase(link) != 0 && found->second.empty()) by_topic->erase(found);
  }
}

std::vector<outgoing> feed::poll_messages(const services::view& view, const report_table& reports,
                                          const grid_facts& facts) {
  MUSTER_INVARIANT(view.index >= view_.index, "a replica's view only advances");
  const auto before = std::exchange(view_, view);
  // Send the per-machine updates (`machine_status`) first. While an agent is verifying a machine's state, it ignores
  // topic updates about that machine, and only a `machine_status` can end the verification.
  send_machine_status(before, reports);
  if (before.index != view.index) send_changes(before, reports);
  if (facts != facts_) send(subscribers_, facts_ = facts);
  if (!new_subscribers_.empty()) {
    auto summaries = summary_difference(/*before=*/{}, view_);
    summaries.is_whole = true;
    send(new_subscribers_, std::move(summaries));
    send(new_subscribers_, facts_);
    subscribers_.merge(new_subscribers_);
  }
  for (auto& [topic, links] : std::exchange(new_followers_, {})) {
    send_topic(links, topic, /*before=*/nullptr, reports);
    followers_[topic].merge(links);
  }
  for (const auto& [link, mark] : std::exchange(marks_, {})) send({link}, mark);
  return std::exchange(messages_, {});
}

void feed::send_changes(const services::view& before, const report_table& reports) {
  if (subscribers_.empty()) return;
  const auto send_if_followed = [&](std::string_view topic, const void* /*service*/) {
    const auto found = followers_.find(topic);
    if (found != followers_.end()) send_topic(found->second, found->first, &before, reports);
  };
  // Send the instances before the list of services, so that a client that sees a new service in the list also finds its
  // instances.
  deployment::observation::for_each_changed(before.by_name, view_.by_name, send_if_followed);
  send_if_followed(everything, nullptr);
  if (!before.hosts.is_same_as(view_.hosts)) send_if_followed(all_hosts, nullptr);
  auto summaries = summary_difference(before, view_);
  if (!summaries.changed.empty() || !summaries.removed.empty()) send(subscribers_, std::move(summaries));
}

void feed::send_topic(const link_set& links, const std::string& topic, const services::view* before,
                      const report_table& reports) {
  std::vector<std::string> machines;
  stamped_update out{topic_difference(topic, before != nullptr ? *before : services::view{}, view_, machines)};
  out.update.is_whole = before == nullptr;
  std::ranges::sort(machines);
  machines.erase(std::unique(machines.begin(), machines.end()), machines.end());
  for (const auto& machine : machines) {
    if (auto stamp = reports.stamp_of(machine); stamp.contact_state != contact_state::absent) {
      out.stamps.push_back(std::move(stamp));
    }
  }
  send(links, std::move(out));
}

void feed::send_machine_status(const services::view& before, const report_table& reports) {
  std::erase_if(machine_watches_,
                [](const auto& entry) { return entry.second.followers.empty() && entry.second.newcomers.empty(); });
  for (auto& [machine, open] : machine_watches_) {
    const auto stamp = reports.stamp_of(machine);
    const bool has_changed = std::exchange(open.stamp, stamp) != stamp ||
                             before.by_machine.find(machine) != view_.by_machine.find(machine) ||
                             before.find_host(machine) != view_.find_host(machine);
    if (has_changed && !open.followers.empty()) {
      send(open.followers, machine_status{stamp, machine_difference(machine, before, view_)});
    }
    if (open.newcomers.empty()) continue;
    machine_status whole{stamp, machine_difference(machine, /*before=*/{}, view_)};
    whole.update.is_whole = true;
    send(open.newcomers, std::move(whole));
    open.followers.merge(open.newcomers);
  }
}

void feed::send(const link_set& links, const to_agent& message) {
  if (!links.empty()) messages_.push_back({{links.begin(), links.end()}, encode(message)});
}

}  // namespace muster::grid::services::agents
