#include "muster/grid/daemon/log_file.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <map>
#include <string>
#include <utility>

#include <fmt/chrono.h>

#include "muster/config/number_text.hpp"

namespace muster::grid::daemon {
namespace {

/// A log's archives, oldest first. For example, `name-20240131-120000-2.log` has the key {"20240131-120000", 2}.
using archive_map = std::map<std::pair<std::string, std::int64_t>, std::filesystem::path>;

archive_map archives_of(const std::filesystem::path& path) {
  constexpr std::string_view time_pattern = "00000000-000000";
  const auto matches = [](char pattern, char actual) {
    return pattern == '0' ? actual >= '0' && actual <= '9' : actual == pattern;
  };
  const std::string prefix = path.stem().string() + '-';
  archive_map archives;
  std::error_code list_error;
  for (std::filesystem::directory_iterator it{path.parent_path(), list_error}, end; it != end;
       it.increment(list_error)) {
    const std::string stem = it->path().stem().string();
    if (!stem.starts_with(prefix) || it->path().extension() != path.extension()) continue;
    const std::string stamp = stem.substr(prefix.size(), time_pattern.size());
    if (!std::ranges::equal(time_pattern, stamp, matches)) continue;
    const std::string suffix = stem.substr(prefix.size() + stamp.size());
    constexpr std::size_t suffix_length_max = 10;
    if (!suffix.empty() && (suffix.front() != '-' || suffix.size() > suffix_length_max)) continue;
    if (const auto number = config::parse_integer(suffix.empty() ? "0" : suffix.substr(1))) {
      archives[{stamp, *number}] = it->path();
    }
  }
  return archives;
}

std::filesystem::path next_archive_path(const std::filesystem::path& path) {
  const std::string stamp = fmt::format("{:%Y%m%d-%H%M%S}", fmt::localtime(std::time(nullptr)));
  std::string number;
  for (const auto& [key, archive] : archives_of(path)) {
    if (key.first == stamp) number = fmt::format("-{}", key.second + 1);
  }
  return path.parent_path() / fmt::format("{}-{}{}{}", path.stem().string(), stamp, number, path.extension().string());
}

}  // namespace

result<log_file> log_file::open(const std::filesystem::path& path, limits bounds) {
  log_file out;
  out.path_ = "." / path;  // ensures that the path has a parent
  out.limits_ = bounds;
  if (auto opened = out.reopen(); !opened) return fail(opened.error());
  return out;
}

result<void> log_file::reopen() {
  os::file_descriptor fd{::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666)};
  if (!fd) return fail(errc::unavailable, "{}", os::system_message(errno));
  file_ = std::move(fd);
  return {};
}

result<void> log_file::make_room(std::size_t line_bytes) {
  // The size is read each time, because logrotate may have truncated the file.
  struct stat status{};
  if (limits_.bytes_max == 0 || ::fstat(file_.get(), &status) != 0 || status.st_size == 0) return {};
  if (static_cast<std::uint64_t>(status.st_size) + line_bytes <= limits_.bytes_max) return {};
  const auto archive = next_archive_path(path_);
  if (::rename(path_.c_str(), archive.c_str()) != 0 && errno != ENOENT) {
    return fail(errc::unavailable, "{}", os::system_message(errno));
  }
  remove_old_archives();
  return reopen();
}

void log_file::append(std::string_view line) { (void)!::write(file_.get(), line.data(), line.size()); }

void log_file::remove_old_archives() const {
  if (limits_.archives_max == 0) return;
  for (auto archives = archives_of(path_); archives.size() > limits_.archives_max; archives.erase(archives.begin())) {
    (void)::unlink(archives.begin()->second.c_str());
  }
}

}  // namespace muster::grid::daemon
