#include "muster/grid/deployment/assignments.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "muster/grid/descriptor/plan.hpp"

namespace muster::deployment {
namespace {

// If a node has more unconfirmed assignments than this, the oldest are forgotten. That is safe, because a node that
// confirms an assignment confirms all earlier ones too.
constexpr std::size_t unconfirmed_max = 1024;

}  // namespace

void assignments::subscribe(const std::string& node) {
  unsubscribe(node);
  subscribers_.try_emplace(node);
  never_sent_.erase(node);
  draft update;
  update.message.is_complete = true;
  for (const auto& server : shared_.replica.catalog.servers()) {
    if (server.entry.node == node) add_server(update, server.entry);
  }
  send(node, std::move(update));
}

void assignments::unsubscribe(const std::string& node) {
  subscribers_.erase(node);
  withheld_.erase(node);
}

void assignments::record_removals(const by_name<std::vector<server_change>>& changes) {
  const auto& state = shared_.replica.catalog;
  const auto serial = shared_.replica.status.log_position.serial;
  for (auto& [node, pending] : removals_) {
    std::erase_if(pending, [&](const auto& removal) { return is_deployed(removal.content, state); });
  }
  for (const auto& [node, node_changes] : changes) {
    const bool is_unsubscribed = !subscribers_.contains(node);
    // `nodes_max` and `servers_max` limit the recorded removals. If a removal does not fit, the node keeps the data.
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
  return pending != removals_.end() &&
         std::ranges::any_of(pending->second, [&](const pending_removal& removal) { return removal.serial == serial; });
}

bool assignments::has_removals(std::uint64_t serial) const {
  return std::ranges::any_of(removals_, [&](const auto& entry) { return has_removals(entry.first, serial); });
}

bool assignments::handle_changes(const std::string& node, const std::vector<server_change>& changes) {
  if (!subscribers_.contains(node)) return true;
  draft update;
  bool has_withheld_change = false;
  auto& withheld = withheld_[node];
  for (const auto& change : changes) {
    const bool was_withheld = change.before != nullptr && withheld.erase(change.before->id) != 0;
    if (change.after != nullptr) {
      add_server(update, *change.after, was_withheld ? nullptr : change.before);
      if (withheld.contains(change.after->id)) has_withheld_change = true;
    } else if (change.before != nullptr) {
      update.message.dropped.push_back(change.before->id);
    }
  }
  if (withheld.empty()) withheld_.erase(node);
  if (update.message.servers.empty() && update.message.dropped.empty()) return has_withheld_change;
  send(node, std::move(update));
  return true;
}

void assignments::handle_owner_changed(const std::string& server) {
  const auto* deployed = shared_.replica.catalog.find_server(server);
  if (deployed == nullptr || !descriptor::has_session_activation(deployed->entry)) return;
  (void)handle_changes(deployed->entry.node, {{/*before=*/nullptr, &deployed->entry}});
}

void assignments::send_withheld() {
  for (const auto& [node, servers] : std::exchange(withheld_, {})) {
    draft update;
    for (const auto& id : servers) add_server(update, shared_.replica.catalog.find_server(id)->entry);
    if (!update.message.servers.empty() || !update.message.dropped.empty()) send(node, std::move(update));
  }
}

void assignments::add_server(draft& update, const descriptor::server_entry& server,
                             const descriptor::server_entry* old_entry) {
  const auto& grid = grid_.current();
  // Withhold a server that still runs on its old node, but only if we know that the new node lacks it. If the new node
  // already had the server, a complete assignment without it would make the node drop it.
  // We know that a node lacks a server if the node has reported its servers (`grid.nodes`), and this one is not among
  // them (`grid.servers`).
  const bool node_lacks_server =
      old_entry == nullptr && grid.nodes.find(server.node) != nullptr && grid.servers.find(server.id) == nullptr;
  if (node_lacks_server && grid.leaving_servers.find(server.id) != nullptr) {
    withheld_[server.node].insert(server.id);
    return;
  }
  const auto& facts = sessions_.facts_of(server.node);
  const auto owner = grid.owner_of(server.id);
  auto plan = descriptor::make_plan(server, facts, owner);
  if (!plan) {
    update.message.dropped.push_back(server.id);
    update.failures.push_back(std::move(plan).error().message);
  } else if (old_entry == nullptr || descriptor::make_plan(*old_entry, facts, owner) != plan) {
    update.message.servers.push_back(*std::move(plan));
  }
}

void assignments::send(const std::string& node, draft update) {
  auto& message = update.message;
  message.number = ++last_number_;
  message.log_position = shared_.replica.status.log_position;
  add_removals(node, message);
  auto& in_flight = subscribers_.at(node);
  if (in_flight.size() >= unconfirmed_max) in_flight.pop_front();
  in_flight.push_back(
      {message.number, {message.log_position.serial, withheld_.contains(node), std::move(update.failures)}});
  sessions_.send(node, std::move(message));
}

void assignments::add_removals(const std::string& node, node_protocol::assignment& message) {
  const auto pending = removals_.find(node);
  if (pending == removals_.end()) return;
  const bool drops_servers = message.is_complete || !message.dropped.empty();
  node_protocol::removal_notice notice;
  for (auto& removal : pending->second) {
    if (removal.is_held) {
      if (drops_servers && removal.content.service.empty()) notice.servers.push_back(removal.content.server);
    } else if (removal.assignment_number == 0 || message.is_complete) {
      removal.assignment_number = message.number;
      message.removed.push_back(removal.content);
    }
  }
  if (!notice.servers.empty() && sessions_.version_of(node) >= node_protocol::removal_notice::since_version) {
    sessions_.send(node, std::move(notice));
  }
}

std::optional<confirmation> assignments::handle_applied(const std::string& node,
                                                        const node_protocol::applied& applied) {
  const auto subscriber = subscribers_.find(node);
  if (subscriber == subscribers_.end()) return std::nullopt;
  auto& in_flight = subscriber->second;
  if (in_flight.empty() || in_flight.front().number > applied.number) return std::nullopt;

  confirmation confirmed{.failures = applied.failures};
  for (; !in_flight.empty() && in_flight.front().number <= applied.number; in_flight.pop_front()) {
    auto& expected = in_flight.front().expected;
    confirmed.serial = expected.serial;
    confirmed.is_partial = expected.is_partial;
    std::ranges::move(expected.failures, std::back_inserter(confirmed.failures));
  }
  for (const auto& failure : confirmed.failures) {
    shared_.log(event{severity::warning, "server_not_installed"}.with("node", node).with("message", failure));
  }
  if (const auto pending = removals_.find(node); pending != removals_.end()) {
    std::erase_if(pending->second, [&](const auto& removal) {
      return removal.assignment_number != 0 && removal.assignment_number <= applied.number;
    });
  }
  return confirmed;
}

}  // namespace muster::deployment
