#include "muster/grid/front_end/token_file.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "muster/grid/daemon/text_file.hpp"
#include "muster/os/file.hpp"

namespace muster::grid::front_end {

result<api::token_table> read_tokens(const std::string& path) {
  const auto text = daemon::read_text_file(path, /*bytes_max=*/std::size_t{1} << 20U);
  if (!text) return fail(text.error());
  auto tokens = api::parse_tokens(*text);
  if (!tokens) return fail(tokens.error().code, "{}: {}", path, tokens.error().message);
  return tokens;
}

result<void> append_token_line(const std::string& path, std::string line) {
  const os::file_descriptor file{::open(path.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0644)};
  if (!file || ::flock(file.get(), LOCK_EX) != 0) return os::storage_failure(errno, "cannot open '" + path + "'");
  if (const auto known = read_tokens(path); !known) return fail(known.error());
  const auto size = ::lseek(file.get(), 0, SEEK_END);
  if (char last = 0; ::pread(file.get(), &last, 1, size - 1) == 1 && last != '\n') line.insert(0, 1, '\n');
  auto written = os::write_all(file.get(), bytes{line.begin(), line.end()}, path);
  // Undo a partial write, because an incomplete line would invalidate all tokens in the file.
  if (!written && ::ftruncate(file.get(), size) != 0) {
    written.error().message += "; remove the file's last line if it is incomplete";
  }
  return written ? os::sync_file(path) : written;
}

void token_file::refresh() {
  if (path_.empty()) return;
  struct stat status{};
  if (::stat(path_.c_str(), &status) != 0) status.st_size = -1;
  const decltype(stamp_) stamp{static_cast<std::int64_t>(status.st_ino), status.st_size, status.st_ctim.tv_sec,
                               status.st_ctim.tv_nsec};
  if (std::exchange(stamp_, stamp) == stamp && failure_.empty()) return;
  const auto tokens = read_tokens(path_);
  const auto failure = tokens ? "" : tokens.error().message;
  if (std::exchange(failure_, failure) != failure && !tokens) {
    log_.write(event{severity::warning, "tokens_unreadable"}.with(
        "message", failure + "; all tokens in this file are rejected until it is fixed"));
  }
  tokens_ = tokens.value_or(api::token_table{});
}

std::optional<api::principal> token_file::owner_of(std::string_view hash) const {
  const auto found = tokens_.find(hash);
  return found != tokens_.end() ? std::optional{found->second} : std::nullopt;
}

}  // namespace muster::grid::front_end
