#include "muster/grid/services/agents/mirror.hpp"

#include <algorithm>
#include "muster/base/ascii.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/services/agents/differences.hpp"
#include "muster/grid/services/sources.hpp"

namespace muster::grid::services::agents {

void mirror::restore(stored_snapshot stored, instant now) {
  stored.summaries.is_whole = true;
  handle(stored.summaries);
  has_current_summaries_ = false;
  for (const auto& topic : stored.topics) {
    topics_[topic].wanted_at = now;
    known_.put(topic, true);
  }
  for (const auto& stamp : stored.content.stamps) stamps_.put(stamp.name, stamp);
  auto& content = stored.content.update;
  for (auto& one : content.changed) {
    if (stored.is_handed_over || one.node != own_.name()) continue;
    one.verdict = {catalog::health::critical, "its node has not reported it yet"};
  }
  apply(std::move(content), /*stamped=*/nullptr);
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
    for (const auto& at : places_in(topic)) {
      if (!knows(at.first) && !suspects_.contains(view().find(at)->machine())) erase(at);
    }
    topic_update no_hosts{topic, /*is_whole=*/true};
    if (!knows(all_hosts)) update_hosts(no_hosts, /*stamped=*/nullptr);
  }
  // Forget a removed machine's last version only in the second call after its removal. By then, even a lagging replica
  // has noticed the removal.
  const auto unused_before = std::exchange(unused_stamps_, {});
  for (const auto all = stamps_; const auto& stamp : all) {
    const auto& machine = stamp.name;
    if (suspects_.contains(machine) || view().by_machine.get(machine) != nullptr ||
        view().find_host(machine) != nullptr) {
      continue;
    }
    unused_stamps_.insert(machine);
    if (unused_before.contains(machine)) stamps_.erase(machine);
  }
}

bool mirror::is_current() const {
  return has_current_summaries_ &&
         std::ranges::all_of(topics_, [](const auto& topic) { return topic.second.is_current; });
}

bool mirror::knows(std::string_view topic) const {
  return known_.get(everything) != nullptr || known_.get(topic) != nullptr;
}

subscribe mirror::subscribe_again() {
  subscribe out;
  for (auto& [topic, state] : topics_) {
    out.topics.push_back(topic);
    state.is_current = false;
  }
  has_current_summaries_ = false;
  topic_changes_ = {};
  return out;
}

// --- Updates from the replica that the agent reads from ---

void mirror::handle(const summary_update& update) {
  has_current_summaries_ |= update.is_whole;
  if (!has_current_summaries_) return;  // ignore a late update from an earlier subscription at this replica
  const auto claims_before = view().claims.names;
  std::set<std::string> gone{update.removed.begin(), update.removed.end()};
  if (update.is_whole) {
    for (const auto& known : view().summaries) gone.insert(known.name);
  }
  for (const auto& next : update.changed) {
    gone.erase(in_lower_case(next.name));
    set_summary(next.name, &next);
  }
  for (const auto& name : gone) set_summary(name, nullptr);
  if (!claims_before.is_same_as(view().claims.names)) own_.handle_claims();
}

void mirror::set_summary(std::string_view name, const service_summary* next) {
  const auto count_claim = [this](const service_summary* one, int step) {
    if (one != nullptr && one->is_claimed) editor_.claims().count_names({{.name = one->name, .tags = one->tags}}, step);
  };
  count_claim(view().summaries.get(in_lower_case(name)), -1);
  count_claim(next, 1);
  editor_.set_summary(name, next);
}

bool mirror::accepts(const topic_update& update) {
  const auto found = topics_.find(update.topic);
  if (found == topics_.end()) return false;
  if (update.is_whole) {
    found->second.is_current = true;
    known_.put(update.topic, true);
  }
  return found->second.is_current;
}

void mirror::handle(stamped_update received) {
  if (!accepts(received.update)) return;
  std::set<std::string_view> stamped;
  for (const auto& stamp : received.stamps) {
    stamped.insert(stamp.name);
    check_stamp(stamp);
  }
  apply(std::move(received.update), &stamped);
  for (const auto& machine : std::exchange(new_suspects_, {})) suspect(machine);
}

void mirror::check_stamp(const machine_stamp& told) {
  if (told.name == own_.name() || suspects_.contains(told.name)) return;
  const auto* shown = stamps_.get(told.name);
  if (shown != nullptr && (told.version < shown->version || told.contact_state < shown->contact_state)) {
    return suspect(told.name);
  }
  // Start verifying a new, unresponsive machine only after this update has been applied. Its instances then appear as
  // critical, rather than not at all, while the other replicas are queried.
  if (shown == nullptr && told.contact_state != contact_state::heard) new_suspects_.insert(told.name);
  stamps_.put(told.name, told);
  unused_stamps_.erase(told.name);
}

bool mirror::accepts_machine(std::string_view machine, const std::set<std::string_view>* stamped) {
  const bool has_vanished = stamped != nullptr && !stamped->contains(machine) && stamps_.get(machine) != nullptr;
  if (has_vanished) suspect(std::string{machine});
  return !suspects_.contains(machine);
}

void mirror::apply(topic_update update, const std::set<std::string_view>* stamped) {
  std::set<place> gone;
  if (update.is_whole) {
    for (auto& at : places_in(update.topic)) gone.insert(std::move(at));
  }
  for (auto& [service, key] : update.removed) gone.emplace(std::move(service), std::move(key));
  for (auto& [at, one] : take_instances(update)) {
    const auto* shown = view().find(at);
    if (accepts_machine(one.machine(), stamped)) {
      gone.erase(at);
      put(at, std::move(one));
    } else if (shown != nullptr && shown->machine() != one.machine()) {
      gone.erase(at);
      erase(at);  // the instance has moved to a machine whose state is being verified
    }
  }
  for (const auto& at : gone) {
    const auto* shown = view().find(at);
    if (shown != nullptr && accepts_machine(shown->machine(), stamped)) erase(at);
  }
  update_hosts(update, stamped);
}

void mirror::update_hosts(topic_update& update, const std::set<std::string_view>* stamped) {
  if (update.topic != everything && update.topic != all_hosts) return;
  const auto own_key = in_lower_case(own_.name());
  std::set<std::string> gone{update.removed_hosts.begin(), update.removed_hosts.end()};
  if (update.is_whole) {
    for (const auto& known : view().hosts) gone.insert(known.name);
  }
  for (auto& host : update.changed_hosts) {
    const auto key = in_lower_case(host.name);
    gone.erase(key);
    if (key == own_key || !accepts_machine(host.name, stamped)) continue;
    editor_.set_host(key, std::make_shared<const catalog::host>(std::move(host)));
  }
  gone.erase(own_key);
  for (const auto& key : gone) {
    const auto* shown = view().find_host(key);
    if (shown != nullptr && accepts_machine(shown->name, stamped)) editor_.set_host(key, nullptr);
  }
}

// --- Machines whose state is being verified with other replicas ---

void mirror::suspect(const std::string& machine) {
  if (in_lower_case(machine) != in_lower_case(own_.name())) suspects_.insert(machine);
}

bool mirror::show(const machine_snapshot& snapshot, bool is_from_source) {
  const auto& machine = snapshot.stamp.name;
  MUSTER_INVARIANT(suspects_.contains(machine), "only the source shows a machine that is not in doubt");
  bool is_whole = true;
  for (const auto& [at, one] : snapshot.instances) {
    // Skip unsubscribed topics, because `settle` would remove them again.
    if (is_from_source && !knows(at.first)) continue;
    // Let only the replica that the agent reads from move an instance here from another machine, because replicas may
    // briefly disagree about where a server is deployed.
    const auto* shown = view().find(at);
    const bool is_free = is_from_source || shown == nullptr || shown->machine() == machine;
    if (is_free) put(at, one);
    is_whole &= is_free;
  }
  for (const auto& at : places_on(machine)) {
    if (!snapshot.instances.contains(at)) erase(at);
  }
  if (!is_from_source || knows(all_hosts)) editor_.set_host(machine, snapshot.host);
  stamps_.put(machine, snapshot.stamp);
  if (snapshot.stamp.contact_state == contact_state::absent) stamps_.erase(machine);
  return is_whole;
}

void mirror::show_as_silent(const std::string& machine) {
  const auto* shown = stamps_.get(machine);
  if (shown == nullptr || shown->contact_state == contact_state::silent) return;
  stamps_.put(machine, {machine, contact_state::silent, shown->version});
  for (const auto& at : places_on(machine)) {
    const auto& one = *view().find(at);
    if (one.host) put(at, on_host(one, with_presence(*one.host, /*is_heard=*/false)));
  }
  if (const auto* host = view().find_host(machine)) editor_.set_host(machine, with_presence(*host, /*is_heard=*/false));
}

void mirror::settle(const std::string& machine) {
  for (const auto& at : places_on(machine)) {
    if (!knows(at.first)) erase(at);
  }
  if (!knows(all_hosts)) editor_.set_host(machine, nullptr);
  suspects_.erase(machine);
}

// --- The view ---

void mirror::put(const place& at, instance one) {
  if (one.machine() == own_.name()) return own_.handle_told(at, std::move(one));
  own_.handle_untold(at);
  editor_.put(at, std::move(one), no_time);
}

void mirror::erase(const place& at) {
  view().find(at)->machine() == own_.name() ? own_.handle_missing(at) : editor_.erase(at);
}

std::vector<place> mirror::places_in(const std::string& topic) const {
  std::vector<place> out;
  const auto add = [&](const catalog::named<services::service>& service) {
    for (const auto& one : service.value.instances) out.emplace_back(service.name, one.name);
  };
  if (topic == everything) {
    for (const auto& service : view().by_name) add(service);
  } else if (const auto* service = view().by_name.find(topic)) {
    add(*service);
  }
  return out;
}

std::vector<place> mirror::places_on(const std::string& machine) const {
  std::vector<place> out;
  if (const auto* places = view().by_machine.get(machine)) {
    for (const auto& entry : *places) out.push_back(entry.value);
  }
  return out;
}

}  // namespace muster::grid::services::agents
