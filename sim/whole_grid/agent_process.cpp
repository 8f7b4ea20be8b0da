#include "sim/whole_grid/agent_process.hpp"

#include <algorithm>

#include "muster/grid/node/recovered_state.hpp"

namespace muster::sim::whole_grid {
namespace {

using grid::node::node;

result<bytes> read_file(const std::optional<bytes>& file) {
  return file ? result<bytes>{*file} : fail(errc::not_found, "there is no such file");
}

}  // namespace

agent_process::agent_process(const surroundings& around, whole_grid::host& programs,
                             std::function<void(const std::string&)> on_end)
    : around_{around}, host_{programs}, on_end_{std::move(on_end)} {
  auto& run = around_.run;
  auto& files = around_.disk.node;
  const std::string name{machine_names.at(around_.machine)};
  std::vector<std::string> configured;
  for (const auto machine : around_.locator) {
    configured.push_back(locator_address_of(machine));
    locators_.emplace(machine, grid::node::found_by::configuration);
  }
  auto found = grid::node::recall(read_file(files.grid), read_file(files.plans), configured).value();
  for (const auto& entry : found.events) around_.log.write(entry);
  for (const auto& known : found.grid.value_or(grid::node::protocol::known_grid{}).replicas) {
    locators_.emplace(machine_at(known.address.internal), grid::node::found_by::referral);
  }

  const auto role = around_.machine < server_count ? grid::catalog::host_role::server : grid::catalog::host_role::agent;
  agent_.emplace(grid::services::agents::agent::options{.host = {.name = name, .address = name, .role = role},
                                                        .seed = run.random()},
                 grid::services::agents::stored_services{}, run.wall_clock_ms(), strand_.now());
  if (found.grid && files.agent_snapshot) {
    agent_->restore(*files.agent_snapshot, run.wall_clock_ms(), strand_.now());
    const auto is_other = [&](const auto& stamp) {
      return stamp.name != name && stamp.contact_state == grid::services::agents::contact_state::heard;
    };
    knew_others_at_start_ = std::ranges::count_if(files.agent_snapshot->content.stamps, is_other) >= 2;
  }
  machine_state_.is_drained = files.is_drained;

  node_.emplace(grid::node::options{.facts = {.name = name, .data_directory = "/data"},
                                    .incarnation = uuid::random(run.random),
                                    .traces_replicas = true,
                                    .is_drained = files.is_drained,
                                    .is_agent = true,
                                    .grid = std::move(found.grid),
                                    .locator_addresses = std::move(configured),
                                    .starts_without_replica = !run.is_plain,
                                    .stored_plans = std::move(found.plans),
                                    .revoked = run.has_roles ? std::optional{revoked_} : std::nullopt},
                host_.scan(), run.random, strand_.now());
  strand_.at_turn_end([this] { turn(); });
  strand_.post([] {});
  keep_using_disk();
}

template <typename Handle, typename... Arguments>
void agent_process::input(Handle handle, Arguments... arguments) {
  strand_.post([this, handle, ... arguments = std::move(arguments)]() mutable {
    node_->handle_wall_clock(milliseconds{around_.run.wall_clock_ms()}, strand_.now());
    std::invoke(handle, *node_, std::move(arguments)..., strand_.now());
  });
}

void agent_process::stop() {
  agent_->handle_stop();
  input(&node::handle_stop);
}

void agent_process::hand_over() { input(&node::handle_reload); }

void agent_process::handle_process_ended(const grid::node::process_ended& ended) {
  input(&node::handle_process_ended, ended);
}

void agent_process::handle_grid_changed(const uuid& former, const uuid& database) {
  input(&node::handle_grid_changed, former, database);
}

void agent_process::keep_using_disk() {
  strand_.after(seconds{3}, [this] {
    if (around_.disk.state == disk_state::sound && snapshot_->facts) {
      around_.disk.node.agent_snapshot = snapshot_->to_store(around_.run.wall_clock_ms(), strand_.now());
    }
    if (around_.run.defect != sabotage::ignores_disks) {
      input(&node::handle_condition, probe_.look(around_.disk, around_.run.now()));
    }
    keep_using_disk();
  });
}

void agent_process::turn() {
  if (node_->has_stopped()) return;
  perform(agent_->poll_ready(around_.run.wall_clock_ms(), strand_.now()));
  perform(node_->poll_ready(strand_.now()));
  strand_.wake_at(std::min(node_->next_deadline(), agent_->next_deadline()));
  if (node_->has_stopped()) {
    strand_.after(milliseconds{1}, [this] { std::function{on_end_}(std::string{node_->failure()}); });
  }
}

void agent_process::perform(grid::node::ready effects) {
  if (effects.revoked) {
    revoked_ = *effects.revoked;
    for (const auto& [link, socket] : sockets_) socket->break_if_revoked(revoked_);
  }
  for (const auto& entry : effects.events) around_.log.write(entry);
  for (const auto& record : effects.records) enqueue(record.server, record);
  for (const auto& action : effects.actions) enqueue(action.server, action);
  for (auto& [link, message] : effects.messages) send(link, std::move(message));
  for (const auto& call : effects.calls)
    input(&node::handle_call_done, grid::node::call_done{call.server, call.ticket});
  for (const auto link : effects.closed_links) sockets_.erase(link);
  for (const auto& wanted : effects.new_links) connect(wanted);
  std::erase_if(locators_, [&](const auto& entry) {
    return entry.second == grid::node::found_by::referral && !effects.foreign_replicas.empty() &&
           effects.foreign_replicas.contains(grid::catalog::endpoints_text(proxy_of(entry.first).view()));
  });
  for (const auto& member : effects.members) {
    if (member.client.is_null()) continue;
    if (effects.connected_replicas.contains(grid::catalog::endpoints_text(member.address.internal.view()))) {
      locators_.emplace(machine_at(member.client), grid::node::found_by::referral);
    }
  }
  if (effects.wants_search) search(effects.connected_replicas);
  if (!effects.is_drained && effects.changed_servers.empty() && effects.for_agent.empty()) return;
  strand_.post([this, effects = std::make_shared<grid::node::ready>(std::move(effects))] {
    machine_state_.is_drained = effects->is_drained.value_or(machine_state_.is_drained);
    agent_->handle_machine(machine_state_);
    for (const auto& status : effects->changed_servers) agent_->handle_server(status);
    for (const auto& happened : effects->for_agent) agent_->handle_session(happened, strand_.now());
  });
}

void agent_process::perform(const grid::services::agents::agent::ready& effects) {
  for (const auto& [links, content] : effects.messages) {
    for (const auto link : links) send(link, grid::node::protocol::agent_data{content});
  }
  if (effects.agent_snapshot) snapshot_ = effects.agent_snapshot;
  for (const auto link : effects.links_to_close) input(&node::handle_closed, link, std::string{"it is of no use"});
  for (const auto& entry : effects.events) around_.log.write(entry);
}

// --- The host ---

void agent_process::enqueue(const std::string& server, job next) {
  auto& queue = jobs_[server];
  queue.push_back(std::move(next));
  if (queue.size() == 1) strand_.after(around_.run.up_to(milliseconds{20}), [this, server] { work_off(server); });
}

void agent_process::work_off(const std::string& server) {
  for (auto& queue = jobs_.at(server); !queue.empty(); queue.pop_front()) {
    const auto* action = std::get_if<grid::node::host_action>(&queue.front());
    if (action == nullptr) {
      host_.store(std::get<grid::node::adoption_record>(queue.front()));
    } else if (host_.blocks(*action)) {
      return strand_.after(milliseconds{500}, [this, server] { work_off(server); });
    } else {
      input(&node::handle_action_done, host_.perform(*action));
    }
  }
}

// --- The replicas ---

void agent_process::send(grid::node::protocol::link_id link, grid::node::protocol::to_replica message) {
  if (const auto found = sockets_.find(link); found != sockets_.end()) found->second->send(std::move(message));
}

void agent_process::connect(const grid::node::new_link& wanted) {
  const auto link = wanted.link;
  auto& socket = sockets_[link];
  socket = around_.net.connect(around_.machine, machine_at(wanted.replica), network::caller::node);
  socket->break_if_revoked(revoked_);
  socket->on_packet = [this, link, peer = socket->peer_certificate()](packet content) {
    if (grid::trust::is_revoked(around_.disk.node.confirmed, peer)) {
      around_.run.report_violation("{} obeys the revoked certificate of {}", machine_names.at(around_.machine),
                                   peer.name);
    }
    input(&node::handle_message, link, std::get<grid::node::protocol::to_node>(std::move(content)));
  };
  socket->on_closed = [this, link] { input(&node::handle_closed, link, std::string{"the connection has ended"}); };
  input(&node::handle_connected, link);
}

void agent_process::search(const std::set<std::string>& connected_replicas) {
  for (const auto& [machine, origin] : locators_) {
    const bool is_believed = origin == grid::node::found_by::configuration ||
                             connected_replicas.contains(grid::catalog::endpoints_text(proxy_of(machine).view()));
    const auto take_answer = [this, proxy = proxy_of(machine), how = origin,
                              is_believed](const network::replica_list& listed) {
      if (!listed) return;
      input(&node::handle_replica_found, proxy, how);
      if (!is_believed) return;
      for (const auto other : *listed) locators_.emplace(other, grid::node::found_by::referral);
    };
    around_.net.ask_locator(around_.machine, machine, strand_.guarded(take_answer));
  }
}

}  // namespace muster::sim::whole_grid
