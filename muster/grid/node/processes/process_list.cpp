#include "muster/grid/node/processes/process_list.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <unordered_set>

#include "muster/grid/node/processes/process_tag.hpp"

namespace muster::grid::node::processes {
namespace {

/// The ids of the processes or threads in a directory of /proc.
std::vector<pid_t> numbers_in(const std::string& path) {
  std::vector<pid_t> numbers;
  std::error_code ignored;
  for (std::filesystem::directory_iterator entry{path, ignored}, end; entry != end; entry.increment(ignored)) {
    const auto name = entry->path().filename().string();
    pid_t number = 0;
    if (std::from_chars(name.data(), name.data() + name.size(), number).ec == std::errc{}) numbers.push_back(number);
  }
  return numbers;
}

std::vector<listed_process> read_all(const std::function<std::vector<pid_t>()>& list_pids) {
  constexpr int passes_max = 16;
  std::vector<listed_process> processes;
  std::unordered_set<pid_t> seen;
  // List again if a process exits before it is read, because it may have forked a child that the listing missed.
  bool has_missed_one = true;
  for (int pass = 0; pass < passes_max && std::exchange(has_missed_one, false); ++pass) {
    for (const pid_t pid : list_pids()) {
      if (!seen.insert(pid).second) continue;
      const auto tag = tag_of(pid);
      auto listed = read_process(pid);
      if (!listed || listed->has_ended) {
        has_missed_one = true;
        continue;
      }
      listed->tag = tag;
      processes.push_back(*std::move(listed));
    }
  }
  std::ranges::sort(processes, {}, &listed_process::id);
  return processes;
}

}  // namespace

std::string read_proc_file(pid_t pid, std::string_view name) {
  const os::file_descriptor file{::open(fmt::format("/proc/{}/{}", pid, name).c_str(), O_RDONLY | O_CLOEXEC)};
  std::array<char, 4096> content{};
  const ssize_t length = file ? ::read(file.get(), content.data(), content.size()) : 0;
  return {content.data(), static_cast<std::size_t>(std::max<ssize_t>(length, 0))};
}

std::optional<listed_process> parse_process(const std::string& stat_line) {
  // The line reads "pid (name) state parent group ...". The name may contain spaces and parentheses.
  const std::size_t name_begin = stat_line.find('(') + 1;
  const std::size_t name_end = stat_line.rfind(')');
  if (name_end == std::string::npos) return std::nullopt;
  listed_process listed{.name = stat_line.substr(name_begin, name_end - name_begin)};
  (void)std::from_chars(stat_line.data(), stat_line.data() + name_begin, listed.pid);
  std::istringstream fields{stat_line.substr(name_end + 1)};
  char state{};
  std::string skipped;
  fields >> state >> listed.parent >> listed.group;
  for (int number = 6; number < 14; ++number) fields >> skipped;
  for (int number = 14; number < 18; ++number) {
    std::uint64_t ticks = 0;
    fields >> ticks;
    listed.processor_ticks += ticks;
    if (number >= 16) listed.children_ticks += ticks;
  }
  fields >> skipped >> skipped;
  if (!(fields >> listed.thread_count >> skipped >> listed.start_ticks)) return std::nullopt;
  fields >> skipped >> listed.resident_pages;
  // Also check the thread count, because a process whose first thread has exited looks like a zombie while its other
  // threads run.
  listed.has_ended = (state == 'Z' || state == 'X') && listed.thread_count <= 1;
  return listed;
}

std::optional<listed_process> read_process(pid_t pid) { return parse_process(read_proc_file(pid, "stat")); }

std::vector<listed_process> list_processes() {
  return read_all([] { return numbers_in("/proc"); });
}

std::vector<listed_process> list_process_trees(const std::function<std::vector<pid_t>()>& roots) {
  if (::access("/proc/thread-self/children", R_OK) != 0) return list_processes();
  return read_all([&] {
    auto pids = roots();
    for (std::size_t next = 0; next < pids.size(); ++next) pids.append_range(children_of(pids[next]));
    return pids;
  });
}

std::vector<pid_t> children_of(pid_t pid) {
  std::vector<pid_t> children;
  for (const pid_t thread : numbers_in(fmt::format("/proc/{}/task", pid))) {
    std::ifstream file{fmt::format("/proc/{}/task/{}/children", pid, thread)};
    for (pid_t child = 0; file >> child;) children.push_back(child);
  }
  return children;
}

std::vector<std::string> command_line_of(pid_t pid) {
  std::vector<std::string> arguments;
  std::ifstream file{fmt::format("/proc/{}/cmdline", pid)};
  for (std::string argument; std::getline(file, argument, '\0');) arguments.push_back(argument);
  return arguments;
}

}  // namespace muster::grid::node::processes
