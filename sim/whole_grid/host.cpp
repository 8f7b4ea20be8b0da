#include "sim/whole_grid/host.hpp"

#include "muster/base/overloaded.hpp"

namespace muster::sim::whole_grid {

grid::node::start_facts host::ports_of(std::int32_t pid) {
  const auto from = [pid](int first) { return static_cast<std::uint16_t>(first + pid % 10'000); };
  return {.port = from(20'000), .more_ports = {{port_name, from(30'000)}}};
}

bool host::blocks(const grid::node::host_action& action) const {
  return disk_.state == disk_state::hanging && !std::holds_alternative<grid::node::signal_process>(action.content);
}

grid::node::action_done host::perform(const grid::node::host_action& action) {
  const auto& id = action.server;
  grid::node::action_done done{id, action.ticket};
  if (const auto* spawn = std::get_if<grid::node::spawn_process>(&action.content)) {
    if (running_.contains(id)) run_.report_violation("{} is started twice", id);
    done.pid = pids_[id] = ++last_pid_;
    done.start = ports_of(done.pid);
    handlers_.on_start(id, running_[id] = version_of(*spawn->plan));
    if (!is_broken(running_.at(id))) return done;
    run_.clock.after(milliseconds{100} + run_.up_to(milliseconds{500}), [this, id, pid = done.pid] {
      if (pid_of(id) == pid) crash(id);
    });
  } else if (std::holds_alternative<grid::node::signal_process>(action.content)) {
    if (!running_.contains(id)) return done;
    handlers_.on_signal(id, running_.at(id));
    run_.clock.after(run_.up_to(milliseconds{300}), [this, id, pid = pids_.at(id)] {
      if (pids_[id] == pid) end(id, /*has_failed=*/false);
    });
  } else if (const auto written = write(action); !written) {
    done.failure = written.error();
  }
  return done;
}

result<void> host::write(const grid::node::host_action& action) {
  auto& files = disk_.node;
  // See `store_plans`. A disk that refuses writes may also keep the old file.
  if (std::holds_alternative<grid::node::store_plans>(action.content) && disk_.state == disk_state::full) {
    files.plans.reset();
  }
  if (auto written = disk_.write(); !written) return written;
  std::visit(overloaded{[&](const grid::node::install_server&) { files.servers.try_emplace(action.server); },
                        [&](const grid::node::erase_data&) { files.servers.erase(action.server); },
                        [&](const grid::node::store_drained& wanted) { files.is_drained = wanted.is_drained; },
                        [&](const grid::node::store_grid& wanted) {
                          if (run_.defect != sabotage::node_forgets_grid) files.grid = wanted.content;
                        },
                        [&](const grid::node::store_plans& wanted) {
                          if (run_.defect != sabotage::node_loses_plans) files.plans = wanted.content;
                        },
                        [&](const grid::node::store_revocations& wanted) {
                          if (run_.defect != sabotage::loses_revocations) files.revocations = wanted.content;
                        },
                        [](const auto&) {}},
             action.content);
  return {};
}

void host::store(const grid::node::adoption_record& record) {
  const auto found = disk_.node.servers.find(record.server);
  if (found != disk_.node.servers.end()) found->second = record.content;
}

std::vector<grid::node::found_server> host::scan() const {
  std::vector<grid::node::found_server> out;
  for (const auto& [id, record] : disk_.node.servers) {
    auto& found = out.emplace_back(grid::node::found_server{id});
    if (!running_.contains(id)) continue;
    found.pid = pids_.at(id);
    found.start = ports_of(found.pid);
    if (run_.defect == sabotage::forgets_named_ports) found.start.more_ports.clear();
    found.adoption = record;
  }
  return out;
}

void host::end(const std::string& id, bool has_failed) {
  if (running_.erase(id) == 0) return;
  pids_.erase(id);
  handlers_.on_end({id, has_failed, has_failed ? "exit code 1" : "exit code 0", !has_failed});
}

void host::crash(const std::string& id) {
  crashed_.insert(id);
  end(id, /*has_failed=*/true);
}

void host::lose_power() {
  crashed_.clear();
  running_.clear();
  pids_.clear();
}

}  // namespace muster::sim::whole_grid
