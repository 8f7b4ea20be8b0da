#include "muster/cluster/guests/guest_view.hpp"

#include <algorithm>
#include <iterator>

#include "muster/cluster/identity.hpp"
#include "muster/cluster/messaging/backoffs.hpp"

namespace muster::cluster::guests {
namespace {

using reach = registration_update::reach;

gossip::change to_change(const std::string& key, const row& changed, bool is_removal) {
  using gossip::shared_text;
  return {shared_text{key},
          to_origin(changed.node),
          {shared_text{changed.path}, changed.incarnation, shared_text{changed.type}},
          is_removal};
}

}  // namespace

guest_view::guest_view(actor_node self) {
  snapshot_.self = std::move(self);
  snapshot_.view = view_state::gathering;
  keys_.try_emplace(std::string{backoff_key});  // it is not in `key_order_`, so the guest never drops it
}

// --- requests ---

void guest_view::follow(const std::string& key) {
  if (!keys_.try_emplace(key).second) return;
  if (keys_.size() > followed_keys_max) {
    auto oldest = keys_.extract(key_order_.front());
    key_order_.pop_front();
    set_rows(oldest.key(), oldest.mapped(), {});
    set_complete(oldest.key(), oldest.mapped(), false);
    out_.requests.push_back({request::verb::drop_key, oldest.key()});
  }
  key_order_.push_back(key);
  out_.requests.push_back({request::verb::follow_key, key});
}

void guest_view::list_keys(keys_wanted wanted) {
  out_.requests.push_back({request::verb::list_keys, wanted.prefix});
  key_lists_.push_back(std::move(wanted));
}

void guest_view::handle_new_gateway() {
  out_.requests = {{request::verb::follow_members}};
  for (auto& [key, followed] : keys_) {
    followed.arriving.clear();
    out_.requests.push_back({request::verb::follow_key, key});
  }
  arriving_counts_.clear();
  for (const keys_wanted& wanted : key_lists_) out_.requests.push_back({request::verb::list_keys, wanted.prefix});
}

// --- members ---

void guest_view::handle(const std::string& gateway, member_list members) {
  snapshot_.gateway = gateway;
  snapshot_.phase = phase::joined;
  set_members(std::move(members), view_state::complete);
}

void guest_view::handle_lost_cluster() {
  member_list lost = members_;
  for (listed_member& listed : lost) {
    listed.state.is_reachable = false;
    listed.is_hidden = true;
  }
  snapshot_.gateway.clear();
  set_members(std::move(lost), view_state::gathering);
  for (auto& [key, followed] : keys_) set_complete(key, followed, false);
}

void guest_view::set_blocker(std::string blocker) {
  snapshot_.why_no_gateway = std::move(blocker);
  out_.members_changed = true;
}

void guest_view::end() {
  snapshot_.phase = phase::ended;
  snapshot_.serves = false;
  for (auto& [key, followed] : keys_) set_rows(key, followed, {});
  set_members({}, view_state::cut_off);
}

void guest_view::set_members(member_list members, view_state view) {
  std::map<actor_node, listed_member> former;
  for (const listed_member& listed : std::exchange(members_, std::move(members)))
    former.emplace(listed.state.node, listed);
  std::vector<member_event> events;
  snapshot_.members.clear();
  for (const auto& [state, is_hidden, is_old] : members_) {
    const auto before = former.extract(state.node);
    if (!before) events.push_back({member_event_kind::up, state.node, state.address});
    if (state.is_reachable != (!before || before.mapped().state.is_reachable)) {
      events.push_back({state.is_reachable ? member_event_kind::reachable : member_event_kind::unreachable, state.node,
                        state.address});
    }
    if (is_hidden != (before && before.mapped().is_hidden)) {
      out_.registrations.nodes.push_back({state.node, is_hidden ? reach::unreachable : reach::reachable});
    }
    snapshot_.members.push_back(state);
  }
  // Report the departed members and remove their registrations first, before any new incarnation of them is added.
  for (const auto& [node, gone] : former) {
    out_.events.push_back(
        {gone.state.is_reachable ? member_event_kind::left : member_event_kind::removed, node, gone.state.address});
    out_.registrations.nodes.push_back({node, reach::gone});
    for (auto& [key, followed] : keys_) {
      auto next = followed.rows.lower_bound({node, {}, 0, {}});
      for (; next != followed.rows.end() && next->node == node; next = followed.rows.erase(next)) {
        out_.registrations.changes.push_back(to_change(key, *next, /*is_removal=*/true));
      }
    }
  }
  std::ranges::move(events, std::back_inserter(out_.events));
  out_.members_changed = true;
  if (std::exchange(snapshot_.view, view) != view) out_.registrations.view = view;
}

// --- registrations ---

void guest_view::handle(key_rows rows) {
  const auto found = keys_.find(rows.key);
  if (found == keys_.end()) return;
  followed_key& followed = found->second;
  for (row& item : rows.items) {
    if (rows.kind == part::more || rows.kind == part::last) {
      followed.arriving.insert(std::move(item));
    } else if (rows.kind == part::added ? followed.rows.insert(item).second : followed.rows.erase(item) != 0) {
      out_.registrations.changes.push_back(to_change(rows.key, item, rows.kind == part::removed));
    }
  }
  if (rows.kind != part::last) return;
  set_rows(rows.key, followed, std::exchange(followed.arriving, {}));
  if (!followed.is_complete) set_complete(rows.key, followed, true);
}

void guest_view::handle(key_counts counts) {
  if (key_lists_.empty()) return;
  std::ranges::move(counts.items, std::back_inserter(arriving_counts_));
  if (counts.kind != part::last) return;
  key_lists_.front().answer->set_value(std::exchange(arriving_counts_, {}));
  key_lists_.pop_front();
}

void guest_view::set_rows(const std::string& key, followed_key& followed, std::set<row> rows) {
  for (const row& known : followed.rows) {
    if (!rows.contains(known)) out_.registrations.changes.push_back(to_change(key, known, /*is_removal=*/true));
  }
  for (const row& listed : rows) {
    if (!followed.rows.contains(listed)) {
      out_.registrations.changes.push_back(to_change(key, listed, /*is_removal=*/false));
    }
  }
  followed.rows = std::move(rows);
}

void guest_view::set_complete(const std::string& key, followed_key& followed, bool is_complete) {
  followed.is_complete = is_complete;
  out_.registrations.followed_keys[gossip::shared_text{key}] = is_complete;
}

registration_update guest_view::whole() const {
  registration_update update;
  for (const auto& [key, followed] : keys_) {
    for (const row& known : followed.rows) update.changes.push_back(to_change(key, known, /*is_removal=*/false));
    if (followed.is_complete) update.followed_keys[gossip::shared_text{key}] = true;
  }
  for (const listed_member& listed : members_) {
    if (listed.is_hidden) update.nodes.push_back({listed.state.node, reach::unreachable});
  }
  update.view = snapshot_.view;
  return update;
}

}  // namespace muster::cluster::guests
