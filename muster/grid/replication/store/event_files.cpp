#include "muster/grid/replication/store/event_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <set>
#include <system_error>

#include "muster/grid/replication/store/event_index.hpp"

namespace muster::grid::replication {
namespace {

constexpr std::string_view event_file_prefix = "events-";

std::string event_file_name(std::uint64_t number) { return fmt::format("{}{}.log", event_file_prefix, number); }

result<std::set<std::uint64_t>> event_file_numbers(const std::filesystem::path& directory) {
  std::set<std::uint64_t> numbers;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry{directory, failure}, end; entry != end; entry.increment(failure)) {
    const auto name = entry->path().filename().string();
    if (!name.starts_with(event_file_prefix)) continue;
    std::uint64_t number = 0;
    std::from_chars(name.data() + event_file_prefix.size(), name.data() + name.size(), number);
    if (name == event_file_name(number)) numbers.insert(number);
  }
  if (failure) return os::storage_failure(failure.value(), fmt::format("cannot list '{}'", directory.string()));
  return numbers;
}

bool ends_within_a_line(int fd) {
  char last = '\n';
  const auto size = ::lseek(fd, 0, SEEK_END);
  return size > 0 && ::pread(fd, &last, 1, size - 1) == 1 && last != '\n';
}

}  // namespace

// --- Writing ---

result<void> event_file_writer::append(std::string_view lines) {
  if (!has_room()) {
    if (auto opened = open_newest(); !opened) return opened;
  }
  return write(lines).transform([&] { index_appended(lines.size()); });
}

void event_file_writer::index_appended(std::size_t byte_count) {
  unindexed_bytes_ += byte_count;
  if (unindexed_bytes_ < event_index::block_bytes_min) return;
  std::ifstream file{path_};
  // Limit how much is indexed at once, because the replica is blocked meanwhile and the file may have no index yet.
  event_index{path_, file}.extend(4 * std::exchange(unindexed_bytes_, 0));
}

// False if no file is open, if the open file is full, or if an operator has deleted it (it then has no hard links).
bool event_file_writer::has_room() const {
  struct stat status{};
  return file_ && ::fstat(file_.get(), &status) == 0 && status.st_nlink > 0 &&
         std::cmp_less(status.st_size, file_bytes_max_);
}

result<void> event_file_writer::open_newest() {
  const auto numbers = event_file_numbers(directory_);
  if (!numbers) return fail(numbers.error());
  if (file_) ++file_number_;  // The open file is full or deleted.
  file_number_ = std::max<std::uint64_t>({file_number_, 1, numbers->empty() ? 0 : *numbers->rbegin()});
  for (const auto number : *numbers) {
    if (number + files_max <= file_number_) ::unlink((directory_ / event_file_name(number)).c_str());
  }
  path_ = directory_ / event_file_name(file_number_);
  file_ = {};
  file_ = os::file_descriptor{::open(path_.c_str(), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, os::file_mode)};
  if (!file_) {
    const int errno_value = errno;
    return os::storage_failure(errno_value, fmt::format("cannot open '{}'", path_.string()));
  }
  return ends_within_a_line(file_.get()) ? write("\n") : result<void>{};
}

result<void> event_file_writer::write(std::string_view text) {
  auto written = os::write_all(file_.get(), {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()}, path_);
  if (!written) file_ = {};
  return written;
}

// --- Reading ---

result<void> check_event_directory(const std::filesystem::path& directory) {
  const auto numbers = event_file_numbers(directory);
  if (!numbers) return fail(numbers.error());
  std::error_code ignored;
  if (!numbers->empty() || std::filesystem::exists(directory / "data.mdb", ignored)) return {};
  return fail(errc::not_found,
              "'{}' has no database and no event log; name a replica's database directory (IceGrid.Registry.LMDB.Path)",
              directory.string());
}

result<std::optional<std::string>> event_file_reader::next_line() {
  while (true) {
    if (auto line = read_line()) return line;
    if (const int errno_value = errno; file_.bad()) {
      return os::storage_failure(
          errno_value, fmt::format("cannot read '{}'", (directory_ / event_file_name(file_number_)).string()));
    }
    const auto numbers = event_file_numbers(directory_);
    if (!numbers) return fail(numbers.error());
    const auto restart =
        std::ranges::find_if(*numbers, [this](std::uint64_t number) { return has_log_restarted_in(number); });
    if (restart != numbers->end()) {
      file_number_ = *restart - 1;  // so that `*restart` is the next file
      file_ = {};
    }
    const auto next = numbers->upper_bound(file_number_);
    if (next == numbers->end()) return std::nullopt;
    // Reads the open file once more: the writer may have added lines to it just before it created the next file.
    if (auto line = read_line()) return line;

    const auto path = directory_ / event_file_name(*next);
    std::ifstream next_file{path};
    if (const int errno_value = errno; !next_file && errno_value != ENOENT) {
      return os::storage_failure(errno_value, fmt::format("cannot open '{}'", path.string()));
    }
    if (file_number_ != 0) missed_files_ += *next - file_number_ - (next_file ? 1U : 0U);
    use_file(*next, std::move(next_file));
  }
}

void event_file_reader::skip_before(std::string_view since) {
  constexpr std::uint64_t step_bytes_max = std::uint64_t{64} << 20U;
  const auto start = position().second;
  event_index index{directory_ / event_file_name(file_number_), file_};
  index.extend(step_bytes_max);
  const auto offset = index.skip_before(since, start, step_bytes_max);
  file_.clear();
  file_.seekg(static_cast<std::streamoff>(offset));
}

std::pair<std::uint64_t, std::uint64_t> event_file_reader::position() {
  file_.clear();
  return {file_number_, file_.is_open() ? static_cast<std::uint64_t>(file_.tellg()) - partial_line_.size() : 0};
}

void event_file_reader::seek(std::uint64_t file_number, std::uint64_t offset) {
  use_file(file_number, std::ifstream{directory_ / event_file_name(file_number)});
  if (file_number != 0 && !file_.is_open()) ++missed_files_;
  file_.seekg(static_cast<std::streamoff>(offset));
}

void event_file_reader::seek_from_end(std::uint64_t byte_count) {
  const auto numbers = event_file_numbers(directory_);
  if (!numbers) return;
  for (auto number = numbers->rbegin(); number != numbers->rend(); ++number) {
    std::error_code failure;
    const auto size = std::filesystem::file_size(directory_ / event_file_name(*number), failure);
    if (failure) return;
    if (size >= byte_count) return seek(*number, size - byte_count);
    byte_count -= size;
  }
}

void event_file_reader::use_file(std::uint64_t number, std::ifstream file) {
  const auto path = directory_ / event_file_name(number);
  file_number_ = number;
  file_ = std::move(file);
  struct stat status{};
  inode_at_open_ = ::stat(path.c_str(), &status) == 0 ? status.st_ino : 0;
  std::error_code ignored;
  write_time_at_open_ = std::filesystem::last_write_time(path, ignored);
  partial_line_.clear();
}

bool event_file_reader::has_log_restarted_in(std::uint64_t number) {
  if (!file_.is_open() || number == 0 || number > file_number_) return false;
  std::error_code ignored;
  if (number < file_number_) {
    // The numbering has restarted if the open file is gone and a file with a lower number was written more recently.
    return !std::filesystem::exists(directory_ / event_file_name(file_number_), ignored) &&
           std::filesystem::last_write_time(directory_ / event_file_name(number), ignored) > write_time_at_open_;
  }
  struct stat status{};
  if (::stat((directory_ / event_file_name(number)).c_str(), &status) != 0) return false;
  file_.clear();
  return status.st_ino != inode_at_open_ || status.st_size < file_.tellg();
}

std::optional<std::string> event_file_reader::read_line() {
  std::string part;
  file_.clear();
  std::getline(file_, part);
  partial_line_ += part;
  if (!file_.good()) return std::nullopt;
  return std::exchange(partial_line_, {});
}

}  // namespace muster::grid::replication
