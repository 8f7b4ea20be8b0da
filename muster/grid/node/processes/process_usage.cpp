#include "muster/grid/node/processes/process_usage.hpp"

#include <algorithm>
#include <sstream>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "muster/grid/node/processes/process_tag.hpp"

namespace muster::grid::node::processes {
namespace {

constexpr const char* cpu_times_file = "cpu-times";
constexpr std::size_t cpu_times_bytes_max = std::size_t{1} << 20U;

using process_group = std::vector<listed_process>;

std::uint64_t growth(std::uint64_t before, std::uint64_t after) { return after - std::min(before, after); }

std::map<std::string, process_group> processes_by_server(const protocol::usage_report& wanted,
                                                         const directory& servers) {
  std::map<std::string, process_group> out;
  std::map<std::uint64_t, process_group*> by_tag;
  std::map<pid_t, process_group*> by_pid;
  for (const auto& [id, usage] : wanted.servers) by_tag[tag_for(servers, id)] = by_pid[usage.pid] = &out[id];
  by_tag.erase(0);
  auto processes = list_process_trees([] { return children_of(::getpid()); });
  // Only the survivors of a node that was killed do not descend from this process.
  const auto is_server = [&](const listed_process& listed) { return by_pid.contains(listed.pid); };
  if (std::cmp_less(std::ranges::count_if(processes, is_server), by_pid.size())) processes = list_processes();
  // A process that is not tagged with a server (process_tag.hpp) belongs to the server of its parent. One pass is
  // enough, because parents are listed first.
  for (const auto& listed : processes) {
    auto*& group = by_pid[listed.pid];
    if (group == nullptr) group = by_tag.contains(listed.tag) ? by_tag[listed.tag] : by_pid[listed.parent];
    if (group != nullptr) group->push_back(listed);
  }
  return out;
}

/// Adds the known processes that are now zombies, because their CPU time is not credited to their parents yet.
void add_zombies(const cpu_counter& counter, process_group& living) {
  auto missing = counter.processes();
  for (const auto& one : living) missing.erase(one.id());
  for (const auto& [id, unused] : missing) {
    if (const auto found = read_process(id.pid); found && found->id() == id) living.push_back(*found);
  }
}

}  // namespace

void cpu_counter::update(const std::vector<listed_process>& processes) {
  auto earlier = std::exchange(processes_, {});
  const bool is_first = earlier.empty();
  std::uint64_t own = 0;
  std::uint64_t inherited = 0;
  for (const auto& now : processes) {
    const auto known = earlier.extract(now.id());
    const auto before = known ? known.mapped() : listed_process{};
    own += growth(before.processor_ticks - before.children_ticks, now.processor_ticks - now.children_ticks);
    inherited += growth(before.children_ticks, now.children_ticks);
    processes_.emplace(now.id(), now);
  }
  // Subtract the CPU time of exited processes from what their parents have gained, because it is counted already.
  for (const auto& [id, exited] : earlier) inherited = growth(exited.processor_ticks, inherited);
  ticks_ = is_first ? std::max(ticks_, own + inherited) : ticks_ + own + inherited;
}

usage_meter::usage_meter(const node_directory& files) : files_{files} {
  std::istringstream lines{files_.state.read(cpu_times_file, cpu_times_bytes_max).value_or("")};
  for (process_id id; lines >> id.pid >> id.start_ticks;) lines >> stored_ticks_[id];
}

protocol::usage_report usage_meter::measure(protocol::usage_report wanted) {
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto ticks_per_second = static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK));
  std::map<std::string, cpu_counter> counters;
  std::map<process_id, std::uint64_t> to_store;
  for (auto& [server, processes] : processes_by_server(wanted, files_.servers)) {
    auto& usage = wanted.servers.at(server);
    const auto main = read_process(usage.pid);
    if (!main) {  // the server's process has just exited
      wanted.servers.erase(server);
      continue;
    }
    auto& counter = counters[server] = counter_for(server, main->id());
    add_zombies(counter, processes);
    counter.update(processes);
    for (const auto& one : processes) usage.memory_bytes += one.resident_pages * page_bytes;
    usage.processor_ms = counter.ticks() * 1000 / ticks_per_second;
    if (counter.ticks() > main->processor_ticks) to_store[main->id()] = counter.ticks();
  }
  counters_ = std::move(counters);
  store(std::move(to_store));
  return wanted;
}

cpu_counter usage_meter::counter_for(const std::string& server, process_id main) const {
  const auto known = counters_.find(server);
  if (known != counters_.end() && known->second.processes().contains(main)) return known->second;
  return cpu_counter{stored_ticks_.contains(main) ? stored_ticks_.at(main) : 0};
}

void usage_meter::store(std::map<process_id, std::uint64_t> ticks) {
  if (ticks == stored_ticks_) return;
  stored_ticks_ = std::move(ticks);
  std::string text;
  for (const auto& [id, total] : stored_ticks_) text += fmt::format("{} {} {}\n", id.pid, id.start_ticks, total);
  // Do not sync the file: after a crash of the machine, the processes that it describes are gone anyway.
  const auto file = files_.state.open_file(cpu_times_file, O_WRONLY | O_CREAT | O_TRUNC);
  if (file) std::ignore = ::write(file.get(), text.data(), text.size());
}

}  // namespace muster::grid::node::processes
