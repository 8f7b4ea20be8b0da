// Fuzzes the parsers that open their files themselves. The first byte selects the parser, and the rest is the file.

#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <string>

#include <fmt/ranges.h>

#include "fuzz/target.hpp"
#include "muster/arbiter/settings.hpp"
#include "muster/base/invariant.hpp"
#include "muster/grid/agent/stored_addresses.hpp"
#include "muster/grid/daemon/text_file.hpp"
#include "muster/grid/ice/migration/import_state.hpp"
#include "muster/grid/ice/migration/server_repairs.hpp"
#include "muster/grid/node/processes/file_chunks.hpp"
#include "muster/grid/node/processes/process_records.hpp"
#include "muster/grid/node/processes/process_usage.hpp"
#include "muster/grid/node/processes/start_records.hpp"
#include "muster/grid/replication/store/event_files.hpp"
#include "muster/grid/replication/store/event_index.hpp"
#include "muster/grid/replication/store/undecided_tails.hpp"
#include "muster/os/processors.hpp"
#include "muster/runtime/join_plan.hpp"
#include "tests/support/event_recorder.hpp"
#include "tests/support/scratch_directory.hpp"

namespace fuzz_data_file {
namespace {

using namespace muster;
using std::filesystem::path;

path write_file(const path& file, byte_view content) {
  std::ofstream{file, std::ios::binary} << std::string{content.begin(), content.end()};
  return file;
}

void read_notes(const path& directory, byte_view content) {
  tests::event_recorder log;
  const bytes sealed = grid::node::envelope::seal(uuid{}, content);
  for (const byte_view file : {content, byte_view{sealed}}) {
    write_file(directory / "icegrid-import", file);
    (void)grid::ice::import_state::load(directory);
    write_file(directory / "icegrid-repairs", file);
    (void)grid::ice::server_repairs::load(directory, log);
    (void)grid::agent::stored_addresses::load(
        {write_file(directory / "grid", file), grid::node::envelope::bare_form::text}, log);
  }
}

void read_records(const path& directory, byte_view content) {
  write_file(directory / "server", content);
  const auto records = grid::node::processes::directory::open_or_make(directory).value();
  (void)grid::node::processes::start_records{records}.load();
  (void)grid::node::processes::process_records{records}.read("server");
  write_file(directory / "undecided-tail", content);
  (void)grid::replication::read_applied(directory / "tail");
}

void read_output(const path& directory, byte_view content) {
  const path file = write_file(directory / "output", content);
  (void)grid::node::processes::read_last_lines(file, /*not_before=*/0);
  if (const auto start = grid::node::processes::read_chunk(file, {.last_lines = 3})) {
    (void)grid::node::processes::read_chunk(file, {.from = start->next, .bytes_max = 64});
  }
}

void read_events(const path& directory, byte_view content) {
  const std::string since = "2026-06";
  const path file = write_file(directory / "events-1.log", content);
  ::setxattr(file.c_str(), grid::replication::event_index::attribute_name, content.data(), content.size(), /*flags=*/0);
  grid::replication::event_file_reader all{directory};
  grid::replication::event_file_reader skipping{directory};
  while (const auto expected = all.next_line().value()) {
    if (grid::replication::is_event_before(*expected, since)) continue;
    auto line = skipping.next_line().value();
    for (; line && grid::replication::is_event_before(*line, since); line = skipping.next_line().value())
      skipping.skip_before(since);
    MUSTER_INVARIANT(line == expected, "only old events are skipped");
  }
}

void read_seeds(const path& directory, byte_view content) {
  const auto plan_with = [&](byte_view file) {
    return cluster::plan_join({.seeds_file = write_file(directory / "seeds", file).string()},
                              {.system = "shop", .node = "shop", .host = "a", .unique_suffix = "1"});
  };
  const auto plan = plan_with(content);
  if (!plan) return;
  const auto& seeds = plan->node.seeds;
  MUSTER_INVARIANT(seeds.size() <= plan->node.membership.seeds_max, "the number of seeds is within its limit");
  const std::string text = fmt::format("{}", fmt::join(seeds, "\n"));
  const auto round_trip = plan_with(bytes{text.begin(), text.end()});
  MUSTER_INVARIANT(round_trip && round_trip->node.seeds == seeds, "a round trip gives the same value");
}

/// The content is /proc/self/cgroup, a NUL byte, and the root group's file with the CPU quota.
void read_cgroups(const path& directory, byte_view content) {
  const auto separator = std::ranges::find(content, 0);
  const std::string groups{content.begin(), separator};
  if (groups.find("..") != std::string::npos) return;  // such a path would lead out of the directory
  std::filesystem::create_directories(directory / "proc/self");
  std::filesystem::create_directories(directory / "sys/fs/cgroup");
  write_file(directory / "proc/self/cgroup", content.first(groups.size()));
  write_file(directory / "sys/fs/cgroup/cpu.max", content.subspan(std::min(groups.size() + 1, content.size())));
  MUSTER_INVARIANT(os::processor_quota(directory).value_or(1) >= 1, "a quota allows at least one CPU");
}

void read_cpu_times(const path& /*directory*/, byte_view content) {
  // All inputs share one directory, because opening it lists the machine's processes.
  static const tests::scratch_directory scratch;
  static const auto files = grid::node::processes::node_directory::open(scratch.path()).value();
  write_file(scratch.path() / "muster/cpu-times", content);
  (void)grid::node::processes::usage_meter{files};
}

void read_text(const path& directory, byte_view content) {
  const path file = write_file(directory / "text", content);
  if (const auto text = grid::daemon::read_text_file(file, /*bytes_max=*/256)) {
    MUSTER_INVARIANT(text->size() <= 256 && text->find('\0') == std::string::npos,
                     "a text is within its limit and has no NUL byte");
  }
  if (const auto line = arbiter::read_line_file(file.string(), "token")) {
    MUSTER_INVARIANT(!line->empty() && line->find_first_of("\r\n") == std::string::npos, "the result is one line");
  }
}

void run(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return;
  const tests::scratch_directory scratch;
  // The inputs in the corpus begin with a digit, which must remain the index of their reader.
  constexpr std::array readers{read_notes, read_records, read_output,    read_events,
                               read_seeds, read_cgroups, read_cpu_times, read_text};
  static_assert('0' % readers.size() == 0);
  readers.at(data[0] % readers.size())(scratch.path(), {data + 1, size - 1});
}

const fuzz::target registered{"data_file", run};

}  // namespace
}  // namespace fuzz_data_file
