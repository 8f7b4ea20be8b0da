#include "muster/grid/node/processes/process_usage.hpp"

#include <map>

#include <unistd.h>

#include "muster/grid/node/processes/process_list.hpp"
#include "muster/grid/node/processes/process_mark.hpp"

namespace muster::os {

node_protocol::usage_report measure_usage(node_protocol::usage_report wanted, const directory& servers) {
  std::map<std::uint64_t, node_protocol::server_usage*> by_mark;
  std::map<pid_t, node_protocol::server_usage*> by_pid;
  for (auto& [id, usage] : wanted.servers) by_mark[mark_for(servers, id)] = by_pid[usage.pid] = &usage;
  by_mark.erase(0);

  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const auto ticks_per_second = static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK));
  // Parents come before their children, which may have lost the mark.
  for (const auto& listed : list_processes()) {
    auto*& usage = by_pid[listed.pid];
    if (usage == nullptr) usage = by_mark.contains(listed.mark) ? by_mark[listed.mark] : by_pid[listed.parent];
    if (usage == nullptr) continue;
    usage->memory_bytes += listed.resident_pages * page_bytes;
    usage->processor_ms += listed.processor_ticks * 1000 / ticks_per_second;
  }
  return wanted;
}

}  // namespace muster::os
