#include "muster/grid/processes/process_records.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

namespace muster::os {
namespace {

constexpr std::size_t record_bytes_max = 2048;

/// Returns field 22 of a /proc/<pid>/stat line, or "" if that field is missing. Counting starts after the last ')',
/// because field 2 is a name in parentheses, which may contain anything.
std::string start_time_in(const std::string& stat_line) {
  std::istringstream fields{stat_line.substr(stat_line.rfind(')') + 1)};
  std::string field;
  for (int number = 3; number <= 22; ++number) fields >> field;
  return fields ? field : "";
}

}  // namespace

process_records::process_records(const directory& record_dir) : record_dir_{record_dir} {
  std::ifstream{"/proc/sys/kernel/random/boot_id"} >> boot_id_;
}

result<file_descriptor> process_records::create(const std::string& server, std::int32_t deactivation_timeout_s) const {
  const std::string text = fmt::format("{} {} ", boot_id_, deactivation_timeout_s);
  file_descriptor record = record_dir_.open_file(server, O_WRONLY | O_CREAT | O_TRUNC);
  if (!record || ::write(record.get(), text.data(), text.size()) != std::ssize(text)) {
    return record_dir_.failure("write", server);
  }
  return record;
}

void process_records::remove(const std::string& server) const { ::unlinkat(record_dir_.fd(), server.c_str(), 0); }

result<surviving_process> process_records::find(const std::string& server) const {
  const auto ended_error = [&] { return fail(errc::not_found, "the process of the server '{}' has ended", server); };
  const auto content = read_file(record_dir_.path_of(server), record_bytes_max);
  if (!content) return content.error().code == errc::limit_exceeded ? ended_error() : fail(content.error());
  const std::string record{content->begin(), content->end()};
  std::string boot_id;
  std::int32_t timeout_s = 0;
  pid_t pid = 0;
  if (!(std::istringstream{record} >> boot_id >> timeout_s >> pid) || boot_id != boot_id_) return ended_error();

  // Open a pidfd, read /proc/<pid>/stat, and then check that the process still runs. If it does, its pid was not reused
  // in between, so the stat line and the pidfd belong to the same process.
  auto running = process::open(pid);
  if (!running) return fail(running.error());
  const auto stat_line = read_file(fmt::format("/proc/{}/stat", pid), record_bytes_max);
  if (running->has_ended()) return ended_error();
  if (!stat_line) return fail(stat_line.error());
  if (start_time_in({stat_line->begin(), stat_line->end()}) != start_time_in(record)) return ended_error();
  return surviving_process{server, *std::move(running), timeout_s};
}

result<std::vector<surviving_process>> process_records::survivors() const {
  const auto servers = record_dir_.names();
  if (!servers) return fail(servers.error());
  std::vector<surviving_process> out;
  for (const std::string& server : *servers) {
    if (auto found = find(server)) {
      out.push_back(*std::move(found));
    } else if (found.error().code == errc::not_found) {
      remove(server);
    } else {
      return fail(found.error());
    }
  }
  return out;
}

}  // namespace muster::os
