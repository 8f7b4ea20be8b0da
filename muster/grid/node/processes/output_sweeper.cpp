#include "muster/grid/node/processes/output_sweeper.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "muster/os/clock.hpp"

namespace muster::grid::node::processes {
namespace {

constexpr std::chrono::seconds sweep_interval_max{600};
constexpr auto output_endings =
    std::to_array<std::string_view>({".out", ".err", ".lines", ".out.1", ".err.1", ".lines.1"});

/// The id of the server to which this output file belongs. Empty if the name is not that of an output file.
std::string server_of_output(const std::string& name) {
  const auto* ending = std::ranges::find_if(output_endings, [&](std::string_view one) { return name.ends_with(one); });
  return ending != output_endings.end() ? name.substr(0, name.size() - ending->size()) : "";
}

}  // namespace

output_sweeper::output_sweeper(std::string output_directory, const directory& servers, std::chrono::seconds kept_time)
    : output_directory_{std::move(output_directory)}, servers_{servers}, kept_time_{kept_time} {
  strand_.post([this] { sweep(); });
}

void output_sweeper::note_removal(const std::string& server) const {
  for (const auto ending : output_endings) {
    const auto path = fmt::format("{}/{}{}", output_directory_, server, ending);
    ::utimensat(AT_FDCWD, path.c_str(), /*times=*/nullptr, AT_SYMLINK_NOFOLLOW);
  }
}

void output_sweeper::sweep() {
  strand_.at(strand_.now() + std::min(kept_time_, sweep_interval_max), [this] { sweep(); });
  const auto logs = directory::open_or_make(output_directory_);
  if (!logs) return;
  for (const auto& name : logs->names().value_or(std::vector<std::string>{})) {
    const auto server = server_of_output(name);
    if (!check_file_name(server)) continue;
    if (const auto folder = servers_.open_child(server); folder || folder.error().code != errc::not_found) continue;
    struct stat status{};
    if (::fstatat(logs->fd(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(status.st_mode)) continue;
    if (os::wall_clock_ms() / 1000 - status.st_mtime > kept_time_.count()) ::unlinkat(logs->fd(), name.c_str(), 0);
  }
}

}  // namespace muster::grid::node::processes
