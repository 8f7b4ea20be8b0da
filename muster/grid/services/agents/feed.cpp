#include "muster/grid/services/agents/feed.hpp"

#include <unordered_map>
#include "muster/grid/catalog/registration_rules.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::agents {
namespace {

using observation::for_each_changed;
using observation::for_each_difference;
using named_service = catalog::named<services::service>;

/// What has changed in a topic. All of it has changed if `before` is empty.
topic_update difference_of(const std::string& topic, const services::view& before, const services::view& after) {
  topic_update out{topic};
  std::unordered_map<const catalog::host*, std::uint32_t> positions;
  const auto add_instance = [&](std::string_view key, const services::instance& one) {
    auto& shown = out.changed.emplace_back(
        shown_instance{std::string{key}, one.source, *one.record, one.verdict, one.node, one.server});
    for (auto& check : shown.record.checks) check = without_request(check);
    if (!one.host) return;
    const auto [position, is_new] = positions.emplace(one.host.get(), static_cast<std::uint32_t>(out.owners.size()));
    if (is_new) out.owners.push_back(*one.host);
    shown.owner = position->second;
  };
  const auto add_service = [&](const named_service* old_one, const named_service* next) {
    const catalog::named_map<services::instance> none;
    for_each_changed(old_one != nullptr ? old_one->value.instances : none,
                     next != nullptr ? next->value.instances : none, [&](std::string_view key, const auto* one) {
                       if (one != nullptr) return add_instance(key, one->value);
                       out.removed.push_back({old_one->name, std::string{key}});
                     });
  };
  if (topic != everything && topic != all_hosts) {
    add_service(before.by_name.find(topic), after.by_name.find(topic));
    return out;
  }
  if (topic == everything) for_each_difference(before.by_name, after.by_name, add_service);
  for_each_changed(before.hosts, after.hosts, [&](std::string_view name, const auto* host) {
    if (host != nullptr) return out.changed_hosts.push_back(*host->value);
    out.removed_hosts.emplace_back(name);
  });
  return out;
}

bool have_same_tags(const services::service& left, const services::service& right) {
  bool are_same = true;
  for_each_difference(left.by_tag, right.by_tag, [&](const auto* before, const auto* after) {
    are_same &= before != nullptr && after != nullptr;
  });
  return are_same;
}

outline_update outline_difference(const services::view& before, const services::view& after) {
  outline_update out;
  for_each_difference(before.by_name, after.by_name, [&](const named_service* old_one, const named_service* next) {
    if (next == nullptr) return out.removed.push_back(old_one->name);
    const bool is_claimed = after.claims.names.get(next->name) != nullptr;
    if (old_one != nullptr && old_one->value.name == next->value.name && have_same_tags(old_one->value, next->value) &&
        is_claimed == (before.claims.names.get(next->name) != nullptr)) {
      return;
    }
    const auto tags = next->value.sorted_tags();
    out.changed.push_back({next->value.name, {tags.begin(), tags.end()}, is_claimed});
  });
  return out;
}

}  // namespace

void feed::handle(link_id link, const subscribe& message) {
  forget(link);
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
    // An agent that keeps the limits follows `everything` instead.
    const auto named_topics = topics.size() - topics.count(std::string{everything});
    const bool is_allowed = topic == everything || (named_topics < topics_max && topic.size() <= topic_bytes_max);
    if (is_allowed && topics.insert(topic).second) new_followers_[topic].insert(link);
  }
}

void feed::forget(link_id link) {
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

std::vector<outgoing> feed::poll_messages(const services::view& view, const grid_facts& facts) {
  if (view.index != view_.index) send_changes(std::exchange(view_, view));
  if (facts != facts_) send(subscribers_, facts_ = facts);
  if (!new_subscribers_.empty()) {
    auto outlines = outline_difference(/*before=*/{}, view_);
    outlines.is_whole = true;
    send(new_subscribers_, std::move(outlines));
    send(new_subscribers_, facts_);
    subscribers_.merge(new_subscribers_);
  }
  for (auto& [topic, links] : std::exchange(new_followers_, {})) {
    auto whole = difference_of(topic, /*before=*/{}, view_);
    whole.is_whole = true;
    send(links, std::move(whole));
    followers_[topic].merge(links);
  }
  for (const auto& [link, mark] : std::exchange(marks_, {})) send({link}, mark);
  return std::exchange(messages_, {});
}

void feed::send_changes(const services::view& before) {
  if (subscribers_.empty()) return;
  const auto send_topic = [&](std::string_view topic, const void* /*service*/) {
    const auto found = followers_.find(topic);
    if (found != followers_.end()) send(found->second, difference_of(found->first, before, view_));
  };
  // The instances come first. A client that sees a new service in the list then finds its instances.
  for_each_changed(before.by_name, view_.by_name, send_topic);
  send_topic(everything, nullptr);
  if (!before.hosts.is_same_as(view_.hosts)) send_topic(all_hosts, nullptr);
  auto outlines = outline_difference(before, view_);
  if (!outlines.changed.empty() || !outlines.removed.empty()) send(subscribers_, std::move(outlines));
}

void feed::send(const link_set& links, const to_agent& message) {
  if (!links.empty()) messages_.push_back({{links.begin(), links.end()}, encode(message)});
}

}  // namespace muster::agents
