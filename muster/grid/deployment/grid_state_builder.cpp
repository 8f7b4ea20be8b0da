#include "muster/grid/deployment/grid_state_builder.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "muster/grid/catalog/descriptor/values.hpp"
#include "muster/grid/deployment/observation/map_difference.hpp"

namespace muster::grid::deployment {
namespace {

using locator::node_presence;
using node::protocol::server_state;

template <typename Record, typename... Args>
catalog::ref<Record> make_record(Args&&... args) {
  return catalog::ref<Record>{new Record{std::forward<Args>(args)...}};
}

// Replaces averages that are not finite with -1 (unknown). Nodes are sorted by load, and NaN would break the order.
node::protocol::load_averages sanitize_load(node::protocol::load_averages load) {
  std::ranges::replace_if(load, [](float average) { return !std::isfinite(average); }, -1.0F);
  return load;
}

// Limits a timeout that a node has reported, so that adding it to the current time cannot overflow.
duration clamp_timeout(duration timeout) {
  return std::clamp<duration>(timeout, duration::zero(), std::chrono::years{1});
}

float load_factor_of(std::string_view text, const catalog::descriptor::node_facts& facts) {
  const float factor = catalog::descriptor::parse_load_factor(text).value_or(-1.0F);
  return factor >= 0 ? factor : 1.0F / static_cast<float>(std::max(facts.processors, 1));
}

bool belongs_to(const node::protocol::active_adapter& adapter, std::string_view server, const catalog::state& stored) {
  const auto* deployed = stored.find_deployed_adapter(adapter.id);
  return deployed != nullptr && deployed->entry.server == server;
}

std::vector<std::string> take_expired(by_name<instant>& deadlines, instant now) {
  std::vector<std::string> expired;
  for (const auto& [name, deadline] : deadlines) {
    if (now >= deadline) expired.push_back(name);
  }
  for (const auto& name : expired) deadlines.erase(name);
  return expired;
}

}  // namespace

// --- Inputs ---

void grid_state_builder::expect(const std::string& node) {
  awaited_[node] = shared_.now + shared_.settings.arrival_timeout;
  update_node(node);
}

void grid_state_builder::handle_opened(const connecting_node& node) {
  nodes_.emplace(node.name(), connected_node{node.hello.facts, node.origin, sanitize_load(node.hello.load),
                                             node.hello.newest_version >= node::protocol::version_with_log_notice});
  // Start waiting for the node's report, unless the node has recently connected without sending one. A node that
  // rejects this replica keeps reconnecting, and restarting the wait each time would hide that the node is missing.
  const auto [call, is_first] = unreported_.insert_or_assign(node.name(), shared_.now + shared_.settings.note_lifetime);
  if (is_first) expect(node.name());
}

result<void> grid_state_builder::handle_report(const std::string& node, node::protocol::report report) {
  auto& reporter = nodes_.at(node);
  for (auto& status : report.servers) {
    if (const auto previous = reporter.servers.erase(status.id)) remove_server(*previous, shared_.replica.catalog);
    if (status.state == server_state::destroyed) continue;
    if (reporter.servers.size() >= shared_.settings.servers_max) {
      return fail(errc::limit_exceeded,
                  "the node was disconnected, because it reports more than {} servers; move some to other nodes",
                  shared_.settings.servers_max);
    }
    status.activation_timeout = clamp_timeout(status.activation_timeout);
    status.deactivation_timeout = clamp_timeout(status.deactivation_timeout);
    const auto server = make_record<reported_server>(node, std::move(status));
    reporter.servers.set(server);
    add_server(reporter, *server);
  }
  reporter.runs_programs = report.runs_programs;
  const bool has_new_condition = std::exchange(reporter.condition, report.node) != report.node;
  if (!std::exchange(reporter.has_reported, true) || has_new_condition) {
    awaited_.erase(node);
    unreported_.erase(node);
    update_node(node);
  }
  return {};
}

void grid_state_builder::handle_load(const std::string& node, const node::protocol::load_averages& load) {
  const auto new_load = sanitize_load(load);
  if (std::exchange(nodes_.at(node).load, new_load) != new_load) update_node(node);
}

void grid_state_builder::handle_usage(const std::string& node, node::protocol::usage_report usage) {
  if (usage.servers.size() > shared_.settings.servers_max) return;
  has_changed_ = true;
  current_.usage.put(node, std::move(usage));
}

void grid_state_builder::handle_silence(const std::string& node, bool is_silent) {
  auto& entry = nodes_.at(node);
  entry.is_silent = is_silent;
  update_node(node);
  // Update `leaving_servers`: the servers that still run on a node although they were moved or removed. It omits the
  // servers of silent nodes.
  for (const auto& server : entry.servers) {
    remove_server(server, shared_.replica.catalog);
    add_server(entry, server);
  }
}

void grid_state_builder::handle_ended(const std::string& node) {
  const auto entry = nodes_.extract(node);
  current_.missing_changes.erase(node);
  current_.usage.erase(node);
  current_.unreached.erase(node);
  current_.stored_revocations.erase(node);
  for (const auto& server : entry.mapped().servers) remove_server(server, shared_.replica.catalog);
  update_node(node);
}

void grid_state_builder::handle_problem_report(const std::string& node, const std::string& text) {
  set_note(current_.problem_reports, problem_report_ends_, node, text);
}

void grid_state_builder::handle_missing_changes(const std::string& node, node::protocol::missing_changes missing) {
  missing.changed_servers.resize(std::min(missing.changed_servers.size(), node::protocol::missing_changes::names_max));
  auto& kept = missing.kept_servers;
  while (kept.size() > shared_.settings.servers_max) kept.erase(kept.begin());
  has_changed_ = true;
  current_.missing_changes.put(node, std::make_shared<const node::protocol::missing_changes>(std::move(missing)));
}

void grid_state_builder::handle_revocations(const std::string& node, trust::revocations stored) {
  has_changed_ = true;
  current_.revoked = shared_.revoked;
  current_.stored_revocations.put(node, stored == *shared_.revoked
                                            ? shared_.revoked
                                            : std::make_shared<const trust::revocations>(std::move(stored)));
}

void grid_state_builder::handle_name_conflict(const std::string& node, const std::string& text) {
  set_note(current_.name_conflicts, name_conflict_ends_, node, text);
}

void grid_state_builder::handle_refusal(const std::string& node, const std::string& text) {
  set_note(current_.refusals, refusal_ends_, node, text);
}

void grid_state_builder::handle_unreached(const std::string& node, node::protocol::unreached_replicas unreached) {
  constexpr std::size_t replicas_max = 1024;
  has_changed_ = true;
  current_.unreached.erase(node);
  if (!unreached.ports.empty() && unreached.ports.size() <= replicas_max) {
    current_.unreached.put(node, std::move(unreached));
  }
}

void grid_state_builder::handle_log_changed(const std::string& node, const std::string& server) {
  const auto* reported = current_.servers.find(server);
  if (reported != nullptr && reported->node == node) current_.log_marks.put(server, advance_log_index());
}

void grid_state_builder::handle_applications_changed(const catalog::state& before) {
  advance_log_index();
  // An application's adapters get new records together with its servers, so it is enough to compare the servers.
  std::vector<std::pair<const connected_node*, const reported_server*>> affected;
  const auto note_change = [&](const catalog::deployed_server* deployed, int difference) {
    if (deployed == nullptr) return;
    add_to_tally(deployed->entry.node, {.deployed = difference});
    const auto node = nodes_.find(deployed->entry.node);
    const auto* server = node != nodes_.end() ? node->second.servers.find(deployed->id()) : nullptr;
    if (server != nullptr && (affected.empty() || affected.back().second != server)) {
      affected.emplace_back(&node->second, server);
    }
  };
  observation::for_each_difference(before.servers(), shared_.replica.catalog.servers(),
                                   [&](const auto* old_server, const auto* new_server) {
                                     note_change(old_server, -1);
                                     note_change(new_server, +1);
                                   });
  // Remove all of them first, because an adapter may have moved from one to another.
  for (const auto& [node, server] : affected) remove_server(*server, before);
  for (const auto& [node, server] : affected) add_server(*node, *server);
  // The change may have repaired the servers that failed to start.
  for (const auto& [id, until] : std::exchange(avoided_, {})) refresh_server(id);
}

void grid_state_builder::handle_owner_changed(const std::string& server,
                                              const catalog::descriptor::server_owner& owner) {
  has_changed_ = true;
  if (owner.allocation == 0) {
    current_.owned_servers.erase(server);
  } else {
    current_.owned_servers.set(make_record<owned_server>(server, owner));
  }
}

void grid_state_builder::avoid_until(const std::string& server, instant time) {
  avoided_[server] = time;
  refresh_server(server);
}

void grid_state_builder::tick() {
  for (const auto& node : take_expired(awaited_, shared_.now)) update_node(node);
  take_expired(unreported_, shared_.now);
  for (const auto& server : take_expired(avoided_, shared_.now)) refresh_server(server);
  for (const auto& node : take_expired(problem_report_ends_, shared_.now)) handle_problem_report(node, /*text=*/{});
  for (const auto& node : take_expired(name_conflict_ends_, shared_.now)) handle_name_conflict(node, /*text=*/{});
  for (const auto& node : take_expired(refusal_ends_, shared_.now)) handle_refusal(node, /*text=*/{});
}

// --- The grid state ---

void grid_state_builder::set_note(catalog::named_map<std::string>& notes, by_name<instant>& ends,
                                  const std::string& node, const std::string& text) {
  constexpr std::size_t note_bytes_max = 4096;
  const auto* known = notes.get(node);
  if (text.empty()) {
    has_changed_ |= known != nullptr;
    notes.erase(node);
    ends.erase(node);
  } else if (known != nullptr || notes.size() < shared_.settings.nodes_max) {
    ends[node] = shared_.now + shared_.settings.note_lifetime;
    if (known != nullptr && *known == text) return;
    notes.put(node, text.substr(0, note_bytes_max));
    has_changed_ = true;
  }
}

void grid_state_builder::update_node(const std::string& name) {
  has_changed_ = true;
  auto& node_activities = current_.activity.nodes;
  if (const auto found = nodes_.find(name); found != nodes_.end() && found->second.has_reported) {
    const auto& node = found->second;
    const auto record = make_record<active_node>(node.facts, node.origin.address, node.load, node.condition,
                                                 node.runs_programs, node.origin.certificate);
    current_.nodes.set(record);
    if (current_.seen_nodes.find(name) == nullptr && current_.seen_nodes.size() < shared_.settings.nodes_max) {
      current_.seen_nodes.set(record);
    }
    const auto presence = node.is_silent ? node_presence::silent : node_presence::responsive;
    node_activities.set(make_record<locator::node_activity>(name, presence, node.load));
    return;
  }
  current_.nodes.erase(name);
  if (awaited_.contains(name)) {
    node_activities.set(
        make_record<locator::node_activity>(name, node_presence::awaited, node::protocol::load_averages{}));
  } else {
    node_activities.erase(name);
  }
}

void grid_state_builder::add_server(const connected_node& node, const reported_server& server) {
  has_changed_ = true;
  const auto& status = server.status;
  const auto* deployed = shared_.replica.catalog.find_server(status.id);
  if (deployed == nullptr || deployed->entry.node != node.facts.name) {
    if (status.state == server_state::inactive || node.is_silent) return;
    if (const auto* replaced = current_.leaving_servers.find(status.id)) count_if_running(*replaced, -1);
    current_.leaving_servers.set(&server);
    return count_if_running(server, +1);
  }
  count_if_running(server, +1);
  if (status.state == server_state::active) avoided_.erase(status.id);
  current_.servers.set(&server);
  const auto mark = advance_log_index();
  current_.log_marks.put(status.id, node.announces_logs ? mark : 0);
  current_.activity.servers.set(make_record<locator::server_activity>(
      status.id, status.is_enabled, startability_of(status), load_factor_of(deployed->entry.load_factor, node.facts)));
  if (!status.is_enabled) {
    // Do not publish the adapters of a disabled server, even while it runs. Ice 3.7 does the same.
    ++current_.activity.disabled_servers;
    return;
  }
  for (const auto& adapter : status.adapters) {
    if (adapter.proxy.is_null() || !belongs_to(adapter, status.id, shared_.replica.catalog)) continue;
    const auto record =
        catalog::adapter::make(adapter.id, /*replica_group=*/"", adapter.proxy.content(), /*row_key=*/0);
    current_.activity.adapters.set(record);
    if (!status.condition.check_failure.empty() || status.condition.is_withdrawn) {
      current_.activity.failing_adapters.set(record);
    }
  }
}

void grid_state_builder::remove_server(const reported_server& server, const catalog::state& stored) {
  has_changed_ = true;
  const auto& status = server.status;
  // Two nodes may report the same server id. Comparing pointers ensures that the other node's entry is not erased.
  if (current_.leaving_servers.find(status.id) == &server) {
    count_if_running(server, -1);
    current_.leaving_servers.erase(status.id);
  }
  if (current_.servers.find(status.id) != &server) return;
  count_if_running(server, -1);
  current_.servers.erase(status.id);
  current_.log_marks.erase(status.id);
  advance_log_index();
  current_.activity.servers.erase(status.id);
  if (!status.is_enabled) --current_.activity.disabled_servers;
  for (const auto& adapter : status.adapters) {
    if (!belongs_to(adapter, status.id, stored)) continue;
    current_.activity.adapters.erase(adapter.id);
    current_.activity.failing_adapters.erase(adapter.id);
  }
}

// The index follows the clock, so that another replica, or this one after a restart, does not repeat a value.
std::int64_t grid_state_builder::advance_log_index() {
  has_changed_ = true;
  current_.log_index = std::max<std::int64_t>(current_.log_index + 1, (shared_.now - instant{}).count());
  return current_.log_index;
}

void grid_state_builder::add_to_tally(std::string_view node, server_tally difference) {
  const auto before = current_.tally_of(node);
  const server_tally after{before.deployed + difference.deployed, before.running + difference.running};
  current_.tallies.put(node, after);
  if (after.deployed == 0 && after.running == 0) current_.tallies.erase(node);
}

void grid_state_builder::count_if_running(const reported_server& server, int difference) {
  if (server.status.state != server_state::inactive) add_to_tally(server.node, {.running = difference});
}

void grid_state_builder::refresh_server(std::string_view id) {
  const auto* server = current_.servers.find(id);
  if (server == nullptr) return;
  remove_server(*server, shared_.replica.catalog);
  add_server(nodes_.at(shared_.replica.catalog.find_server(id)->entry.node), *server);
}

locator::startability grid_state_builder::startability_of(const node::protocol::server_status& status) const {
  using locator::startability;
  if (!status.is_enabled || !status.starts_on_demand) return startability::none;
  const bool is_starting = status.state == server_state::activating;
  const bool can_start = status.state == server_state::inactive || status.state == server_state::deactivating;
  if (!is_starting && !can_start) return startability::none;
  if (avoided_.contains(status.id) || status.state == server_state::deactivating) return startability::last_resort;
  if (status.condition.is_withdrawn) return startability::last_resort;
  return is_starting ? startability::starting : startability::startable;
}

// --- Queries ---

std::optional<node_presence> grid_state_builder::presence_of(std::string_view node) const noexcept {
  const auto* entry = current_.activity.nodes.find(node);
  return entry != nullptr ? std::optional{entry->presence} : std::nullopt;
}

duration grid_state_builder::longest_deactivation(std::string_view node) const {
  duration longest{};
  if (const auto found = nodes_.find(node); found != nodes_.end()) {
    for (const auto& server : found->second.servers) longest = std::max(longest, server.status.deactivation_timeout);
  }
  return longest;
}

}  // namespace muster::grid::deployment
