#include "muster/grid/node/processes/process_records.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>
#include <sstream>

namespace muster::grid::node::processes {

process_records::process_records(const directory& record_dir) : record_dir_{record_dir} {
  std::ifstream{"/proc/sys/kernel/random/boot_id"} >> boot_id_;
}

void process_records::write(const std::string& server, pid_t pid, std::int32_t deactivation_timeout_s) const {
  const std::string text = fmt::format("{} {} {}", boot_id_, deactivation_timeout_s, read_proc_file(pid, "stat"));
  const os::file_descriptor record = record_dir_.open_file(server, O_WRONLY | O_CREAT | O_TRUNC);
  if (!record || ::write(record.get(), text.data(), text.size()) != std::ssize(text)) remove(server);
}

void process_records::remove(const std::string& server) const { ::unlinkat(record_dir_.fd(), server.c_str(), 0); }

result<std::optional<process_record>> process_records::read(const std::string& server) const {
  constexpr std::size_t record_bytes_max = 2048;
  const auto text = record_dir_.read(server, record_bytes_max);
  if (!text) return fail(text.error());
  std::istringstream record{*text};
  std::string boot_id;
  std::int32_t timeout_s = 0;
  std::string stat_line;
  if (!std::getline(record >> boot_id >> timeout_s >> std::ws, stat_line, '\0') || boot_id != boot_id_) {
    return std::nullopt;
  }
  const auto listed = parse_process(stat_line);
  if (!listed) return std::nullopt;
  return process_record{listed->id(), timeout_s};
}

}  // namespace muster::grid::node::processes
