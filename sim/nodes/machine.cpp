#include "sim/nodes/machine.hpp"

#include <algorithm>
#include <utility>

namespace muster::sim::nodes {

std::string setting_of(const descriptor::server_plan& plan) {
  const auto& properties = plan.communicators.front().properties;
  return std::ranges::find(properties, setting_name, &descriptor::property::name)->value;
}

machine::machine(run_state& context, const history& committed, replica_list& replicas, std::size_t number,
                 std::function<void(const grid_node::process_ended&)> on_ended)
    : site_{context},
      history_{committed},
      replicas_{replicas},
      name_{fmt::format("n{}", number)},
      on_ended_{std::move(on_ended)},
      last_pid_{static_cast<std::int32_t>(number + 1) * 10'000} {}

// --- The host ---

grid_node::action_done machine::perform(const grid_node::host_action& action) {
  const auto& server = action.server;
  grid_node::action_done done{server, action.ticket};
  if (const auto* signal = std::get_if<grid_node::signal_process>(&action.content)) {
    if (signal->signal == "SIGKILL") end(server, false);
    if (signal->signal == "SIGTERM") shut_down(server);
  } else if (const auto* install = std::get_if<grid_node::install_server>(&action.content)) {
    auto& files = directories_[server];
    files.installed = install->plan;
    files.generation = std::max<std::uint64_t>(files.generation, std::stoull(install->plan->options.front()));
  } else if (site_.fails_by_chance()) {
    done.failure = error{errc::unavailable, "the host has failed"};
  } else if (const auto* start = std::get_if<grid_node::spawn_process>(&action.content)) {
    done.pid = spawn(*start->plan);
  } else if (const auto* store = std::get_if<grid_node::store_enabled>(&action.content)) {
    directories_[server].is_enabled = store->is_enabled;
  } else {
    erase(server);
  }
  return done;
}

grid_node::call_done machine::perform(const grid_node::remote_call& call) {
  const auto answers_at = [&](const catalog::encoded_proxy& proxy) {
    return processes_.contains(call.server) && proxy == proxy_at(processes_.at(call.server).pid);
  };
  const auto* stop = std::get_if<grid_node::shut_down_process>(&call.content);
  const auto* update = std::get_if<grid_node::set_properties>(&call.content);
  grid_node::call_done done{call.server, call.ticket};
  if (stop != nullptr && answers_at(stop->process)) {
    shut_down(call.server);
  } else if (update != nullptr && answers_at(update->process)) {
    processes_.at(call.server).setting = update->changes.at(setting_name);
  } else {
    done.failure = error{errc::unavailable, "connection refused"};
  }
  return done;
}

std::vector<grid_node::found_server> machine::scan() const {
  std::vector<grid_node::found_server> found;
  found.reserve(directories_.size());
  for (const auto& [server, files] : directories_) {
    const bool is_left = processes_.contains(server) && site_.defect != sabotage::overlooks_leftovers;
    found.push_back({server, files.is_enabled, is_left ? processes_.at(server).pid : 0});
  }
  return found;
}

void machine::erase(const std::string& server) {
  const auto erased = directories_.extract(server);
  if (processes_.contains(server)) site_.violate("{} erases the data of {} while it runs", name_, server);
  if (erased && erased.mapped().installed && !history_.is_removed(erased.mapped().generation)) {
    site_.violate("{} erases the data of {}, which no administrator has removed", name_, server);
  }
}

// --- Processes ---

std::int32_t machine::spawn(const descriptor::server_plan& plan) {
  const auto pid = ++last_pid_;
  const auto installed = directories_[plan.id].installed;
  if (!installed) {
    site_.violate("{} starts {} without its files", name_, plan.id);
  } else if (!processes_.try_emplace(plan.id, process{pid, plan.executable, setting_of(*installed)}).second) {
    site_.violate("{} starts a second process of {}", name_, plan.id);
  }
  register_then(plan.id, pid, node_protocol::register_process{plan.id, proxy_at(pid)}, [this, server = plan.id, pid] {
    register_then(server, pid, node_protocol::register_adapter{server, server, proxy_at(pid)}, [] {});
  });
  return pid;
}

void machine::register_then(const std::string& server, std::int32_t pid, const node_protocol::command& command,
                            const std::function<void()>& next) {
  // A slow start may outlast the activation timeout.
  const duration longest = site_.fails_by_chance() ? std::chrono::seconds{8} : site_.settings.host_delay_max;
  site_.clock.after(site_.delay(longest), [=, this] {
    if (!is_running(server, pid) || processes_.at(server).is_stopping) return;
    auto* through = any_running(replicas_, site_.random);
    if (through == nullptr) {
      crash(server);
      return;
    }
    site_.log_line(name_, "process {} of {} registers through {}", pid, server, through->name());
    through->request(server, command, [=, this](bool has_succeeded) {
      if (has_succeeded) next();
      if (!has_succeeded && is_running(server, pid)) crash(server);
    });
  });
}

void machine::shut_down(const std::string& server) {
  const auto found = processes_.find(server);
  if (found == processes_.end() || std::exchange(found->second.is_stopping, true)) return;
  if (site_.fails_by_chance()) return;  // it hangs until it is killed
  const auto exit = [this, server, pid = found->second.pid](bool /*has_unregistered*/) {
    site_.clock.after(site_.delay(site_.settings.host_delay_max), [=, this] {
      if (is_running(server, pid)) end(server, false);
    });
  };
  if (auto* through = any_running(replicas_, site_.random)) {
    through->request(server, node_protocol::register_adapter{server, server}, exit);
  } else {
    exit(false);
  }
}

void machine::end(const std::string& server, bool has_failed) {
  if (processes_.erase(server) != 0) on_ended_({server, has_failed, has_failed ? "exit code 1" : "exit code 0"});
}

bool machine::is_running(const std::string& server, std::int32_t pid) const {
  return processes_.contains(server) && processes_.at(server).pid == pid;
}

}  // namespace muster::sim::nodes
