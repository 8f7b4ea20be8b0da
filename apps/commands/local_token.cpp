#include "apps/commands/local_token.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <fstream>

#include "muster/grid/front_end/first_token.hpp"
#include "muster/grid/node/processes/proc_text.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

/// Whether a user other than `owner` and root listens on `port`. It stops reading each table in /proc/net at the first
/// socket that is not listening, because the kernel lists the listening ones first.
bool has_foreign_listener(std::int64_t port, uid_t owner) {
  constexpr std::string_view listening = "0A";
  for (const auto* path : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream table{path};
    std::string line;
    for (std::getline(table, line); std::getline(table, line);) {
      const auto row = grid::node::processes::parse_socket(line);
      if (row.state != listening) break;
      if (row.port() == port && row.user != 0 && row.user != owner) return true;
    }
  }
  return false;
}

}  // namespace

std::string read_local_token(const std::string& file, std::int64_t port) {
  const bool has_known_name = file.ends_with("/admin-token") || file.ends_with("/root-token");
  if (!file.starts_with('/') || !has_known_name || file.contains('\0')) return {};
  const os::file_descriptor in{::open(file.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)};
  struct stat status{};
  if (!in || ::fstat(in.get(), &status) != 0 || !S_ISREG(status.st_mode)) return {};
  if ((::geteuid() != 0 && status.st_uid != ::geteuid()) || has_foreign_listener(port, status.st_uid)) return {};
  std::array<char, grid::front_end::first_token_bytes_max + 1> text{};
  const auto size = ::read(in.get(), text.data(), text.size());
  if (size <= 0) return {};
  return grid::front_end::parse_first_token({text.data(), static_cast<std::size_t>(size)}).value_or("");
}

}  // namespace muster::apps
