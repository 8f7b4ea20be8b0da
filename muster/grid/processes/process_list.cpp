#include "muster/grid/processes/process_list.hpp"

#include <fstream>
#include <sstream>

#include "muster/grid/processes/directory.hpp"

namespace muster::os {

std::vector<listed_process> list_processes() {
  constexpr std::size_t stat_bytes_needed = 256;
  std::vector<listed_process> processes;
  const auto proc = directory::open_or_make("/proc");
  if (!proc) return processes;
  for (const std::string& entry : proc->names().value_or(std::vector<std::string>{})) {
    listed_process listed;
    if (!(std::istringstream{entry} >> listed.pid)) continue;
    const auto process_dir = proc->open_child(entry);
    // The file reads "pid (name) state parent group ...". The name may contain spaces and parentheses.
    const std::string stat_line = process_dir ? process_dir->read("stat", stat_bytes_needed) : "";
    const std::size_t name_begin = stat_line.find('(') + 1;
    const std::size_t name_end = stat_line.rfind(')');
    char state{};
    if (!(std::istringstream{stat_line.substr(name_end + 1)} >> state >> listed.parent >> listed.group)) continue;
    listed.name = stat_line.substr(name_begin, name_end - name_begin);
    processes.push_back(std::move(listed));
  }
  return processes;
}

std::vector<std::string> command_line_of(pid_t pid) {
  std::vector<std::string> arguments;
  std::ifstream file{fmt::format("/proc/{}/cmdline", pid)};
  for (std::string argument; std::getline(file, argument, '\0');) arguments.push_back(argument);
  return arguments;
}

}  // namespace muster::os
