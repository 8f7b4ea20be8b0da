#include "muster/grid/services/agents/mirror.hpp"

#include <memory>
#include <set>
#include "muster/base/ascii.hpp"
#include "muster/grid/services/sources.hpp"

namespace muster::agents {

// Only replicas show an instance's history, so the mirror has no use for the time of a change.
constexpr std::int64_t no_time = 0;

mirror::mirror(const catalog::hosted& local, std::int64_t wall_clock_ms) : editor_{wall_clock_ms} {
  const auto any = services::instance_of(std::make_shared<const catalog::registration>());
  own_prefix_ = place_of(on_host(any, local.host), /*key=*/{}).second;
  handle_local(local);
}

// --- The agent's own instances ---

void mirror::handle_local(const catalog::hosted& local) {
  const auto before = own_;
  if (std::exchange(local_host_, local.host) != local.host) {
    own_.host = with_presence(*local.host, /*is_heard=*/true);
    editor_.set_host(own_.host->name, own_.host);
  }
  own_.instances = local.instances;
  show_own(&before);
}

void mirror::show_own(const catalog::hosted* before) {
  using maybe_instance = std::optional<services::instance>;
  services::for_each_hosted_change(before, &own_, [this](const maybe_instance& old_one, maybe_instance next) {
    const auto at = next ? place_of(*next, next->id()) : services::place{};
    if (old_one && place_of(*old_one, old_one->id()) != at) editor_.erase(place_of(*old_one, old_one->id()));
    if (!next) return;
    // The replicas exclude such an instance too.
    if (!view().claims.check(*next->record)) return editor_.erase(at);
    editor_.put(at, *std::move(next), no_time);
  });
}

// --- Topics ---

void mirror::handle_want(const std::string& topic, instant now) {
  const bool has_room = topics_.size() < topics_max && topic.size() <= topic_bytes_max;
  const auto [entry, is_new] =
      topics_.try_emplace(has_room || topics_.contains(topic) ? topic : std::string{everything});
  entry->second.wanted_at = now;
  if (is_new) topic_changes_.added.push_back(entry->first);
}

void mirror::drop_unwanted(instant now) {
  std::vector<std::string> dropped;
  for (const auto& [topic, state] : topics_) {
    if (now >= state.wanted_at + topic_life) dropped.push_back(topic);
  }
  for (const auto& topic : dropped) {
    topics_.erase(topic);
    known_.erase(topic);
    topic_changes_.dropped.push_back(topic);
    if (known_.get(everything) != nullptr) continue;
    for (const auto& at : foreign_places(topic)) {
      if (known_.get(at.first) == nullptr) editor_.erase(at);
    }
    topic_update no_hosts{topic, /*is_whole=*/true};
    if (known_.get(all_hosts) == nullptr) update_hosts(no_hosts);
  }
}

subscribe mirror::subscribe_again() {
  subscribe out;
  for (auto& [topic, state] : topics_) {
    out.topics.push_back(topic);
    state.is_current = false;
  }
  has_current_outlines_ = false;
  topic_changes_ = {};
  return out;
}

// --- Updates from the source ---

void mirror::handle(const outline_update& update) {
  has_current_outlines_ |= update.is_whole;
  if (!has_current_outlines_) return;  // it belongs to an earlier subscription at the same replica
  const auto claims_before = view().claims.names;
  std::set<std::string> gone{update.removed.begin(), update.removed.end()};
  if (update.is_whole) {
    for (const auto& known : view().outlines) gone.insert(known.name);
  }
  for (const auto& next : update.changed) {
    gone.erase(in_lower_case(next.name));
    set_outline(next.name, &next);
  }
  for (const auto& name : gone) set_outline(name, nullptr);
  if (!claims_before.is_same_as(view().claims.names)) show_own(/*before=*/nullptr);
}

void mirror::set_outline(std::string_view name, const services::outline* next) {
  const auto count_claim = [this](const services::outline* one, int step) {
    if (one != nullptr && one->is_claimed) editor_.claims().count_names({{.name = one->name, .tags = one->tags}}, step);
  };
  count_claim(view().outlines.get(in_lower_case(name)), -1);
  count_claim(next, 1);
  editor_.set_outline(name, next);
}

void mirror::handle(topic_update update) {
  const auto found = topics_.find(update.topic);
  if (found == topics_.end() || !(update.is_whole || found->second.is_current)) return;
  std::set<services::place> gone;
  if (update.is_whole) {
    found->second.is_current = true;
    known_.put(update.topic, true);
    for (auto& at : foreign_places(update.topic)) gone.insert(std::move(at));
  }
  for (auto& [service, key] : update.removed) {
    if (!is_own(key)) gone.emplace(std::move(service), std::move(key));
  }
  std::vector<std::shared_ptr<const catalog::host>> owners;
  owners.reserve(update.owners.size());
  for (auto& owner : update.owners) owners.push_back(std::make_shared<const catalog::host>(std::move(owner)));
  for (auto& one : update.changed) {
    if (is_own(one.key)) continue;
    const services::place at{in_lower_case(one.record.instance.name), std::move(one.key)};
    gone.erase(at);
    editor_.put(at,
                {.source = one.source,
                 .record = std::make_shared<const catalog::registration>(std::move(one.record)),
                 .verdict = std::move(one.verdict),
                 .node = std::move(one.node),
                 .server = std::move(one.server),
                 .host = one.owner ? owners.at(*one.owner) : nullptr},
                no_time);
  }
  for (const auto& at : gone) editor_.erase(at);
  update_hosts(update);
}

void mirror::update_hosts(topic_update& update) {
  if (update.topic != everything && update.topic != all_hosts) return;
  const auto own_key = in_lower_case(own_.host->name);
  std::set<std::string> gone{update.removed_hosts.begin(), update.removed_hosts.end()};
  if (update.is_whole) {
    for (const auto& known : view().hosts) gone.insert(known.name);
  }
  for (auto& host : update.changed_hosts) {
    const auto key = in_lower_case(host.name);
    gone.erase(key);
    if (key != own_key) editor_.set_host(key, std::make_shared<const catalog::host>(std::move(host)));
  }
  gone.erase(own_key);
  for (const auto& key : gone) editor_.set_host(key, nullptr);
}

std::vector<services::place> mirror::foreign_places(const std::string& topic) const {
  std::vector<services::place> out;
  const auto add = [&](const catalog::named<services::service>& service) {
    for (const auto& one : service.value.instances) {
      if (!is_own(one.name)) out.emplace_back(service.name, one.name);
    }
  };
  if (topic == everything) {
    for (const auto& service : view().by_name) add(service);
  } else if (const auto* service = view().by_name.find(topic)) {
    add(*service);
  }
  return out;
}

}  // namespace muster::agents
