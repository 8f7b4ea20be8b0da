#include "muster/grid/deployment/assignments.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/catalog/descriptor/plan.hpp"
#include "muster/grid/catalog/descriptor/program_traits.hpp"

namespace muster::grid::deployment {
namespace {

// How many unconfirmed `assignment` messages are remembered for one node. Beyond that, the oldest are forgotten.
constexpr std::size_t unconfirmed_max = 1024;

node::protocol::server_notice notice_about(const std::vector<catalog::descriptor::server_plan>& plans,
                                           const shared_state& shared) {
  const auto& stored = shared.replica.catalog;
  node::protocol::server_notice out;
  const auto add_objects = [&](const std::vector<catalog::descriptor::object_entry>& objects) {
    for (const auto& entry : objects) {
      const auto* object = stored.find_object(catalog::view_of(entry.id));
      if (object != nullptr) out.objects.push_back(catalog::encoded_proxy::read(object->proxy()).value());
    }
  };
  name_set groups;
  for (const auto& plan : plans) {
    if (shared.disabled_by_import.contains(plan.id)) out.disabled.push_back(plan.id);
    for (const auto& adapter : plan.adapters) {
      if (const auto* deployed = stored.find_deployed_adapter(adapter.id)) add_objects(deployed->entry.objects);
      const auto* group = stored.find_replica_group(adapter.replica_group);
      if (group != nullptr && group->is_deployed() && groups.insert(adapter.replica_group).second) {
        add_objects(group->deployment->entry.objects);
      }
    }
  }
  return out;
}

result<void> check_may_run(const catalog::descriptor::server_entry& server, const node_sessions& sessions) {
  if (!sessions.origin_of(server.node).certificate.may_run_programs) {
    return fail(errc::permission_denied,
                "server '{}': the certificate of node '{}' does not allow it to run programs; deploy the server on "
                "another node",
                server.id, server.node);
  }
  return {};
}

}  // namespace

void assignments::subscribe(const std::string& node) {
  unsubscribe(node);
  subscribers_.try_emplace(node);
  never_sent_.erase(node);
  draft update{.message = {.is_complete = true}, .expected = {{0, shared_.replica.status.log_position.serial}}};
  if (auto missed = missed_.extract(node)) update.is_live = std::move(missed.mapped());
  if (const auto missed = missed_reviews_.extract(node)) {
    update.reviewed.assign(missed.mapped().begin(), missed.mapped().end());
  }
  for (const auto& server : shared_.replica.catalog.servers()) {
    if (server.entry.node == node) add_server(update, server.entry);
  }
  send(node, std::move(update));
}

void assignments::unsubscribe(const std::string& node) {
  withheld_.erase(node);
  const auto subscriber = subscribers_.extract(node);
  if (!subscriber) return;
  for (const auto& assignment : subscriber.mapped()) remember_missed(node, assignment.is_live);
}

void assignments::remember_missed(const std::string& node, const live_flags& is_live) {
  if (is_live.empty() || (missed_.size() >= shared_.settings.nodes_max && !missed_.contains(node))) return;
  auto& missed = missed_[node];
  for (const auto& [server, flag] : is_live) missed.try_emplace(server, true).first->second &= flag;
  std::erase_if(missed, [&](const auto& entry) { return shared_.replica.catalog.find_server(entry.first) == nullptr; });
}

void assignments::record_removals(const by_name<std::vector<server_change>>& changes) {
  const auto& state = shared_.replica.catalog;
  const auto serial = shared_.replica.status.log_position.serial;
  for (auto& [node, pending] : removals_) {
    std::erase_if(pending, [&](const auto& removal) { return is_deployed(removal.content, state); });
  }
  for (const auto& [node, node_changes] : changes) {
    const bool is_unsubscribed = !subscribers_.contains(node);
    // `nodes_max` and `servers_max` limit the number of pending data deletions. If a deletion does not fit, the node
    // keeps the data.
    const bool has_room = !is_unsubscribed || removals_.size() < shared_.settings.nodes_max;
    auto& pending = removals_[node];
    auto& never_sent_servers = never_sent_[node];
    for (const auto& [before, after] : node_changes) {
      if (before == nullptr) {
        if (is_unsubscribed) never_sent_servers.insert(after->id);
      } else if (never_sent_servers.contains(before->id)) {
        if (after == nullptr) never_sent_servers.erase(before->id);
      } else if (has_room && pending.size() < shared_.settings.servers_max) {
        for (auto& removal : removals_of(*before, state)) pending.push_back({std::move(removal), serial});
      }
    }
    if (pending.empty()) removals_.erase(node);
    if (never_sent_servers.empty()) never_sent_.erase(node);
  }
  std::erase_if(removals_, [](const auto& entry) { return entry.second.empty(); });
}

name_set assignments::release_removals(std::uint64_t serial) {
  name_set receivers;
  for (auto& [node, pending] : removals_) {
    for (auto& removal : pending) {
      if (removal.serial == serial && std::exchange(removal.is_held, false) && is_subscribed(node)) {
        receivers.insert(node);
      }
    }
  }
  for (const auto& node : receivers) send(node, draft{});
  return receivers;
}

bool assignments::cancel_removals(std::uint64_t serial) {
  const auto is_cancelled = [&](const pending_removal& removal) { return removal.serial == serial && removal.is_held; };
  std::size_t cancelled_count = 0;
  for (auto& [node, pending] : removals_) {
    draft update;
    for (const auto& removal : pending) {
      if (is_cancelled(removal) && removal.content.service.empty()) {
        update.message.dropped.push_back(removal.content.server);
      }
    }
    cancelled_count += std::erase_if(pending, is_cancelled);
    if (is_subscribed(node) && !update.message.dropped.empty()) send(node, std::move(update));
  }
  std::erase_if(removals_, [](const auto& entry) { return entry.second.empty(); });
  return cancelled_count != 0;
}

bool assignments::has_removals(const std::string& node, std::uint64_t serial) const {
  const auto pending = removals_.find(node);
  return pending != removals_.end() && std::ranges::contains(pending->second, serial, &pending_removal::serial);
}

bool assignments::has_removals(std::uint64_t serial) const {
  return std::ranges::any_of(removals_, [&](const auto& entry) { return has_removals(entry.first, serial); });
}

bool assignments::handle_changes(const std::string& node, const std::vector<server_change>& changes,
                                 const update_style& style) {
  const auto serial = shared_.replica.status.log_position.serial;
  draft update{.expected = {{serial, serial}}};
  for (const auto& [before, after] : changes) {
    if (before != nullptr && after != nullptr && *before != *after) update.is_live[after->id] = style.is_live;
  }
  if (!subscribers_.contains(node)) {
    // If the node is about to subscribe, remember the servers that it must check again (`is_reviewed`), so that its
    // first assignment asks for that check. The caller waits for such a node, and takes its first confirmation as the
    // result of that check.
    for (const auto& [before, after] : changes) {
      if (after == nullptr || !style.is_reviewed || !grid_.presence_of(node)) continue;
      update.is_live[after->id] = style.is_live;
      missed_reviews_[node].insert(after->id);
    }
    remember_missed(node, update.is_live);
    return true;
  }
  bool has_withheld_change = false;
  auto& withheld = withheld_[node];
  for (const auto& [before, after] : changes) {
    const auto waiting = withheld.extract(before != nullptr ? before->id : after->id);
    if (after == nullptr) {
      update.message.dropped.push_back(before->id);
    } else {
      add_server(update, *after, waiting ? nullptr : before, style);
    }
    const auto still_withheld = after != nullptr ? withheld.find(after->id) : withheld.end();
    has_withheld_change |= still_withheld != withheld.end();
    if (waiting) {
      (still_withheld != withheld.end() ? still_withheld->second : update.expected.changes).extend(waiting.mapped());
    }
  }
  if (withheld.empty()) withheld_.erase(node);
  if (update.message.servers.empty() && update.message.dropped.empty()) return has_withheld_change;
  send(node, std::move(update));
  return true;
}

name_set assignments::settle_kept_servers(const catalog::state& before) {
  const auto& state = shared_.replica.catalog;
  const auto serial = shared_.replica.status.log_position.serial;
  const auto has_changed = [&](const std::string& application) {
    return state.find_application(application) != before.find_application(application);
  };
  name_set receivers;
  for (const auto& node : grid_.current().missing_changes) {
    const std::string name{node.id()};
    if (!is_subscribed(name)) continue;
    draft update{.expected = {{serial, serial}}};
    for (const auto& [id, application_name] : node.value->kept_servers) {
      const auto* server = state.find_server(id);
      const auto& owner = server != nullptr ? server->entry.application : application_name;
      const auto* application = state.find_application(owner);
      if (!has_changed(owner) && !has_changed(application_name)) continue;
      const bool has_moved = server != nullptr && server->entry.node != name;
      // Leave the server alone during a rollout: a later step may deploy the version that the node already runs.
      if (application != nullptr && application->rollout && !has_moved) continue;
      server == nullptr || has_moved ? update.message.dropped.push_back(id) : add_server(update, server->entry);
    }
    if (update.message.servers.empty() && update.message.dropped.empty()) continue;
    send(name, std::move(update));
    receivers.insert(name);
  }
  return receivers;
}

void assignments::handle_owner_changed(const std::string& server) {
  const auto* deployed = shared_.replica.catalog.find_server(server);
  if (deployed == nullptr || !catalog::descriptor::has_session_activation(deployed->entry)) return;
  if (!is_subscribed(deployed->entry.node)) return;
  draft update;
  add_server(update, deployed->entry);
  if (!update.message.servers.empty() || !update.message.dropped.empty()) send(deployed->entry.node, std::move(update));
}

void assignments::send_withheld() {
  for (const auto& [node, servers] : std::exchange(withheld_, {})) {
    draft update;
    for (const auto& [id, changes] : servers) {
      const auto& server = shared_.replica.catalog.find_server(id)->entry;
      if (must_withhold(server)) {
        withheld_[node][id] = changes;
      } else {
        update.expected.changes.extend(changes);
        add_server(update, server);
      }
    }
    if (!update.message.servers.empty() || !update.message.dropped.empty()) send(node, std::move(update));
  }
}

// Whether to delay sending a moved server to its new node, because it still runs on its old one. That is safe only if
// the new node has reported its servers (`grid.nodes`), and this one is not among them (`grid.servers`). A node that
// already had the server would drop it on receiving a complete list without it.
bool assignments::must_withhold(const catalog::descriptor::server_entry& server) const {
  const auto& grid = grid_.current();
  return grid.nodes.find(server.node) != nullptr && grid.servers.find(server.id) == nullptr &&
         grid.leaving_servers.find(server.id) != nullptr;
}

void assignments::add_server(draft& update, const catalog::descriptor::server_entry& server,
                             const catalog::descriptor::server_entry* old_entry, const update_style& style) {
  if (old_entry == nullptr && must_withhold(server)) {
    withheld_[server.node][server.id].extend(update.expected.changes);
    return;
  }
  const auto& facts = sessions_.facts_of(server.node);
  const auto owner = grid_.current().owner_of(server.id);
  auto plan =
      check_may_run(server, sessions_).and_then([&] { return catalog::descriptor::make_plan(server, facts, owner); });
  if (!plan) {
    update.message.dropped.push_back(server.id);
    update.expected.failures.push_back(std::move(plan).error().message);
    return;
  }
  if (old_entry != nullptr && !style.is_reviewed && catalog::descriptor::make_plan(*old_entry, facts, owner) == plan) {
    return;
  }
  if (style.is_reviewed) {
    update.reviewed.push_back(server.id);
    update.is_live[server.id] = style.is_live;
  }
  update.message.servers.push_back(*std::move(plan));
}

void assignments::send(const std::string& node, draft update) {
  auto& message = update.message;
  message.number = ++last_number_;
  message.log_position = shared_.replica.status.log_position;
  add_removals(node, message);
  node::protocol::update_notice notice{.reviewed = std::move(update.reviewed)};
  for (const auto& [server, is_live] : update.is_live) {
    if (is_live) notice.live.push_back(server);
  }
  if (!notice.live.empty() || !notice.reviewed.empty()) sessions_.send(node, std::move(notice));
  auto about = notice_about(message.servers, shared_);
  if (!about.objects.empty() || !about.disabled.empty()) sessions_.send(node, std::move(about));
  auto& in_flight = subscribers_.at(node);
  if (in_flight.size() >= unconfirmed_max) in_flight.pop_front();
  in_flight.push_back({message.number, std::move(update.expected), std::move(update.is_live)});
  sessions_.send(node, std::move(message));
}

bool assignments::is_pending(const std::string& node, std::uint64_t serial) const {
  const auto subscriber = subscribers_.find(node);
  if (subscriber == subscribers_.end()) return true;
  const auto withheld = withheld_.find(node);
  return std::ranges::any_of(subscriber->second,
                             [&](const auto& sent) { return sent.expected.changes.contains(serial); }) ||
         (withheld != withheld_.end() &&
          std::ranges::any_of(withheld->second, [&](const auto& entry) { return entry.second.contains(serial); }));
}

void assignments::add_removals(const std::string& node, node::protocol::assignment& message) {
  const auto pending = removals_.find(node);
  if (pending == removals_.end()) return;
  const bool drops_servers = message.is_complete || !message.dropped.empty();
  node::protocol::removal_notice notice;
  for (auto& removal : pending->second) {
    if (removal.is_held) {
      if (drops_servers && removal.content.service.empty()) notice.servers.push_back(removal.content.server);
    } else if (removal.assignment_number == 0 || message.is_complete) {
      removal.assignment_number = message.number;
      message.removed.push_back(removal.content);
    }
  }
  if (!notice.servers.empty()) sessions_.send(node, std::move(notice));
}

std::optional<confirmation> assignments::handle_applied(const std::string& node,
                                                        const node::protocol::applied& applied) {
  const auto subscriber = subscribers_.find(node);
  if (subscriber == subscribers_.end()) return std::nullopt;
  auto& in_flight = subscriber->second;
  const auto assignment = std::ranges::find(in_flight, applied.number, &unconfirmed_assignment::number);
  if (assignment == in_flight.end()) return std::nullopt;

  auto confirmed = std::move(assignment->expected);
  confirmed.failures.insert_range(confirmed.failures.begin(), applied.failures);
  in_flight.erase(assignment);
  for (const auto& failure : confirmed.failures) {
    shared_.log(event{severity::warning, "server_not_installed"}.with("node", node).with("message", failure));
  }
  if (const auto pending = removals_.find(node); pending != removals_.end()) {
    std::erase_if(pending->second, [&](const auto& removal) { return removal.assignment_number == applied.number; });
  }
  return confirmed;
}

}  // namespace muster::grid::deployment
