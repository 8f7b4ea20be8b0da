#include "sim/nodes/machine.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/node/protocol/message_codec.hpp"

namespace muster::sim::nodes {

std::string setting_of(const grid::catalog::descriptor::server_plan& plan) {
  const auto& properties = plan.communicators.front().properties;
  return std::ranges::find(properties, setting_name, &grid::catalog::descriptor::property::name)->value;
}

machine::machine(run_state& run, const history& catalog_history, replica_list& replicas, std::size_t number,
                 std::function<void(const grid::node::process_ended&)> on_ended)
    : run_{run},
      history_{catalog_history},
      replicas_{replicas},
      name_{fmt::format("n{}", number)},
      on_ended_{std::move(on_ended)},
      last_pid_{static_cast<std::int32_t>(number + 1) * 10'000} {}

// --- Actions and calls of the node ---

grid::node::action_done machine::perform(const grid::node::host_action& action) {
  const auto& server = action.server;
  grid::node::action_done done{server, action.ticket};
  if (const auto* signal = std::get_if<grid::node::signal_process>(&action.content)) {
    if (signal->signal == "SIGKILL") end_process(server, /*has_failed=*/false);
    if (signal->signal == "SIGTERM") shut_down(server);
    if (signal->signal == "SIGKILL" || (signal->signal == "SIGTERM" && !run_.fails_by_chance())) end_leftover(server);
  } else if (std::holds_alternative<grid::node::note_registration>(action.content)) {
    if (processes_.contains(server)) done.pid = processes_.at(server).pid;
  } else if (const auto* install = std::get_if<grid::node::install_server>(&action.content)) {
    auto& files = directories_[server];
    files.installed_plan = install->plan;
    // The server's first command-line option is its `desired_server::generation`.
    files.generation = std::max<std::uint64_t>(files.generation, std::stoull(install->plan->options.front()));
  } else if (run_.fails_by_chance()) {
    done.failure = error{errc::unavailable, "the host has failed"};
  } else if (const auto* start = std::get_if<grid::node::spawn_process>(&action.content)) {
    if (run_.clock.now() < start->deadline) {
      done.pid = spawn(*start->plan);
    } else {
      done.failure = error{errc::timed_out, "the start is too late"};
    }
  } else if (const auto* grid = std::get_if<grid::node::store_grid>(&action.content)) {
    grid_ = grid::node::protocol::decode_known_grid(grid->content).value();
  } else if (const auto* store = std::get_if<grid::node::store_enabled>(&action.content)) {
    directories_[server].is_enabled = store->is_enabled;
  } else {
    erase_directory(server);
  }
  return done;
}

grid::node::call_done machine::perform(const grid::node::remote_call& call) {
  const auto is_reachable_at = [&](const grid::catalog::encoded_proxy& proxy) {
    return processes_.contains(call.server) && proxy == proxy_at(processes_.at(call.server).pid);
  };
  const auto* stop = std::get_if<grid::node::shut_down_process>(&call.content);
  const auto* update = std::get_if<grid::node::set_properties>(&call.content);
  grid::node::call_done done{call.server, call.ticket};
  if (stop != nullptr && is_reachable_at(stop->process)) {
    shut_down(call.server);
  } else if (update != nullptr && is_reachable_at(update->process)) {
    processes_.at(call.server).setting = update->changes.at(setting_name);
  } else {
    done.failure = error{errc::unavailable, "connection refused"};
  }
  return done;
}

std::vector<grid::node::found_server> machine::scan() {
  if (run_.defect == sabotage::overlooks_leftovers) last_overlooked_pid_ = last_pid_;
  std::vector<grid::node::found_server> found;
  found.reserve(directories_.size());
  for (const auto& [server, files] : directories_) {
    std::int32_t pid = processes_.contains(server) ? processes_.at(server).pid : 0;
    if (leftovers_.contains(server)) pid = leftovers_.at(server).pid;
    found.push_back({server, files.is_enabled, pid > last_overlooked_pid_ ? pid : 0});
    if (run_.defect == sabotage::loses_records) continue;
    if (processes_.contains(server)) found.back().adoption = records_[server];
  }
  return found;
}

void machine::erase_directory(const std::string& server) {
  const auto entry = directories_.extract(server);
  if (processes_.contains(server) || leftovers_.contains(server)) {
    run_.report_violation("{} erases the data of {} while it runs", name_, server);
  }
  if (entry && entry.mapped().installed_plan && !history_.is_removed(entry.mapped().generation)) {
    run_.report_violation("{} erases the data of {}, which no administrator has removed", name_, server);
  }
}

// --- Processes ---

std::int32_t machine::spawn(const grid::catalog::descriptor::server_plan& plan) {
  const auto pid = ++last_pid_;
  const auto installed_plan = directories_[plan.id].installed_plan;
  if (!installed_plan) {
    run_.report_violation("{} starts {} without its files", name_, plan.id);
  } else if (leftovers_.contains(plan.id) ||
             !processes_.try_emplace(plan.id, process{pid, plan.executable, setting_of(*installed_plan)}).second) {
    run_.report_violation("{} starts a second process of {}", name_, plan.id);
  }
  send_registration(
      plan.id, pid, grid::node::protocol::register_process{plan.id, proxy_at(pid)}, [this, server = plan.id, pid] {
        send_registration(server, pid, grid::node::protocol::register_adapter{server, server, proxy_at(pid)}, [] {});
      });
  return pid;
}

void machine::send_registration(const std::string& server, std::int32_t pid,
                                const grid::node::protocol::command& command,
                                const std::function<void()>& on_registered) {
  // Sometimes the process stalls for up to 8 s, which can exceed the node's activation timeout of 4 s.
  const duration delay_max = run_.fails_by_chance() ? std::chrono::seconds{8} : run_.settings.host_delay_max;
  run_.clock.after(run_.delay(delay_max), [=, this] {
    if (!is_running(server, pid) || processes_.at(server).is_stopping) return;
    auto* sim_replica = any_running(replicas_, run_.random);
    if (sim_replica == nullptr) {
      crash(server);
      return;
    }
    run_.log_line(name_, "process {} of {} registers through {}", pid, server, sim_replica->name());
    sim_replica->request(server, command, [=, this](bool has_succeeded) {
      if (has_succeeded) on_registered();
      if (!has_succeeded && is_running(server, pid)) crash(server);
    });
  });
}

void machine::shut_down(const std::string& server) {
  const auto found = processes_.find(server);
  if (found == processes_.end() || std::exchange(found->second.is_stopping, true)) return;
  if (run_.fails_by_chance()) return;  // the process hangs until it is killed
  const auto exit_later = [this, server, pid = found->second.pid](bool /*has_unregistered*/) {
    run_.clock.after(run_.delay(run_.settings.host_delay_max), [=, this] {
      if (is_running(server, pid)) end_process(server, /*has_failed=*/false);
    });
  };
  if (auto* sim_replica = any_running(replicas_, run_.random)) {
    // A `register_adapter` without a proxy unregisters the adapter.
    sim_replica->request(server, grid::node::protocol::register_adapter{server, server}, exit_later);
  } else {
    exit_later(/*has_unregistered=*/false);
  }
}

void machine::end_process(const std::string& server, bool has_failed) {
  const auto ended = processes_.extract(server);
  if (!ended) return;
  grid::node::process_ended report{server, has_failed, has_failed ? "exit code 1" : "exit code 0", !has_failed};
  if (run_.fails_by_chance()) leftovers_.emplace(server, leftover{ended.mapped().pid, report});
  report.has_leftovers = leftovers_.contains(server);
  if (ended.mapped().pid > last_overlooked_pid_) on_ended_(report);
}

void machine::end_leftover(const std::string& server) {
  const auto ended = leftovers_.extract(server);
  if (ended && ended.mapped().pid > last_overlooked_pid_) on_ended_(ended.mapped().report);
}

bool machine::is_running(const std::string& server, std::int32_t pid) const {
  return processes_.contains(server) && processes_.at(server).pid == pid;
}

}  // namespace muster::sim::nodes
