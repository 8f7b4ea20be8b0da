#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "apps/subcommands.hpp"
#include "apps/token_file.hpp"
#include "muster/grid/http/bearer_token.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

/// Appends, so that the file keeps its owner and its mode. A hash is no secret, and the replica's user must read it.
result<void> append_token_line(const std::string& path, std::string line) {
  const os::file_descriptor file{::open(path.c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0644)};
  if (!file || ::flock(file.get(), LOCK_EX) != 0) return os::storage_failure(errno, "cannot open '" + path + "'");
  if (const auto known = read_tokens(path); !known) return fail(known.error());
  const auto size = ::lseek(file.get(), 0, SEEK_END);
  if (char last = 0; ::pread(file.get(), &last, 1, size - 1) == 1 && last != '\n') line.insert(0, 1, '\n');
  auto written = os::write_all(file.get(), bytes{line.begin(), line.end()}, path);
  // Half a line would make all tokens invalid.
  if (!written && ::ftruncate(file.get(), size) != 0) written.error().message += "; remove its last line";
  return written ? os::sync_file(path) : written;
}

}  // namespace

int run(const config::make_token& command) {
  const auto token = os::make_bearer_token();
  const auto line = fmt::format("{} {} {}\n", command.name, command.right, os::hash_of_token(token));
  if (command.file.empty()) {
    fmt::print(stderr, "# Add this to the file that Muster.Registry.Http.Tokens names:\n{}", line);
  } else if (const auto appended = append_token_line(command.file, line); !appended) {
    print_error("muster token", appended.error().message);
    return 1;
  }
  fmt::print("{}\n", token);
  return 0;
}

}  // namespace muster::apps
