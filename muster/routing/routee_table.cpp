#include "muster/routing/routee_table.hpp"

#include <algorithm>

#include "muster/cluster/wire/path_messages.hpp"

namespace muster::routing {

routee_table::routee_table(std::string path, std::string role,
                           std::shared_ptr<const cluster::member_snapshot> initial_members)
    : path_{std::move(path)}, role_{std::move(role)} {
  handle_members({std::move(initial_members), /*events=*/{}});
  for (auto& [node, entry] : candidates_) {
    if (is_awaited(node, entry)) entry.stage = query_stage::presumed;
  }
}

void routee_table::handle_members(const cluster::member_news& update) {
  members_ = update.now;
  for (const cluster::member_event& change : update.events) {
    // Query a member afresh when it comes up or is reachable again. Our watches on it may have ended while it was
    // unreachable, or may end soon, so its earlier answer cannot be trusted.
    if (change.kind == cluster::member_event_kind::up || change.kind == cluster::member_event_kind::reachable) {
      forget(change.node);
    }
  }
  std::vector<actor_node> departed;
  for (const auto& [node, entry] : candidates_) {
    if (members_->find(node) == nullptr) departed.push_back(node);
  }
  for (const actor_node& node : departed) forget(node);

  for (const cluster::member& peer : members_->members) {
    if (peer.node == members_->self || !peer.has_role(role_) || !candidates_.try_emplace(peer.node).second) continue;
    ask(peer.node);
  }
}

void routee_table::handle_answer(const actor_address& answer) {
  const auto found = candidates_.find(answer.node);
  if (found == candidates_.end()) return;
  if (!is_awaited(answer.node, found->second)) return;
  // Ignore an unchanged answer until the next periodic retry. After each answer, the table watches the member for a
  // change, and asks again when that watch ends. If the member keeps refusing the watch, questions and watches would
  // otherwise alternate in a tight loop.
  if (found->second.last_answer == answer.incarnation) return;
  found->second = {query_stage::answered, answer.incarnation};
  effects_.watches.push_back({answer_watch_target(answer.node, answer.incarnation), /*is_wanted=*/true});
}

void routee_table::handle_watch_ended(const actor_address& target) {
  const auto found = candidates_.find(target.node);
  if (found == candidates_.end()) return;
  if (found->second.stage != query_stage::answered) return;
  found->second.stage = query_stage::asked;
  ask(target.node);
}

void routee_table::handle_retry() {
  for (auto& [node, entry] : candidates_) {
    if (!is_awaited(node, entry)) continue;
    entry.last_answer.reset();
    ask(node);
  }
}

std::vector<actor_address> routee_table::routees() const {
  if (!members_->serves || members_->phase == cluster::phase::ended) return {};
  std::vector<actor_address> out;
  for (const cluster::member& peer : members_->members) {
    if (!peer.is_reachable || !peer.has_role(role_)) continue;
    if (peer.node == members_->self) {
      if (members_->phase != cluster::phase::leaving) out.push_back({peer.node, path_, any_incarnation});
      continue;
    }
    const candidate& entry = candidates_.at(peer.node);
    if (entry.stage == query_stage::presumed ||
        (entry.stage == query_stage::answered && entry.last_answer != cluster::no_actor)) {
      out.push_back({peer.node, path_, entry.last_answer.value_or(any_incarnation)});
    }
  }
  return out;
}

bool routee_table::is_settled() const {
  if (members_->view == cluster::view_state::gathering) return false;
  return std::ranges::none_of(candidates_, [&](const auto& entry) { return is_awaited(entry.first, entry.second); });
}

bool routee_table::is_awaited(const actor_node& node, const candidate& entry) const {
  return (entry.stage == query_stage::presumed || entry.stage == query_stage::asked) &&
         members_->find(node)->is_reachable;
}

actor_address routee_table::answer_watch_target(const actor_node& node, actor_incarnation answer) const {
  return {node, fmt::format("{}{}", cluster::answer_prefix, path_), answer};
}

void routee_table::ask(const actor_node& node) { effects_.questions.push_back({node, path_, any_incarnation}); }

void routee_table::forget(const actor_node& node) {
  const auto entry = candidates_.extract(node);
  if (entry.empty()) return;
  if (const auto answer = entry.mapped().last_answer) {
    effects_.watches.push_back({answer_watch_target(node, *answer), /*is_wanted=*/false});
  }
}

}  // namespace muster::routing
