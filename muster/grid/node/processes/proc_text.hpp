#pragma once

#include <sys/types.h>

#include <cstdint>
#include <iosfwd>
#include <optional>
#include <string>
#include <vector>

/// Parses the text of files in /proc; see proc(5). These functions open no file, and any input is safe.
namespace muster::grid::node::processes {

/// A row of /proc/net/tcp, which any user may read.
struct listed_socket {
  std::string local_address;
  std::string remote_address;
  std::string state;
  uid_t user{};
  std::string name;  ///< as it appears in the links of /proc/<pid>/fd, such as "socket:[4711]"

  [[nodiscard]] std::uint16_t port() const;
};

[[nodiscard]] listed_socket parse_socket(const std::string& line);

/// Returns the real user id in /proc/<pid>/status, or nullopt if that row is missing.
[[nodiscard]] std::optional<uid_t> parse_real_user(const std::string& status);

/// Returns the soft limit of file locks in /proc/<pid>/limits, or 0 if it is unlimited or missing.
[[nodiscard]] std::uint64_t parse_lock_limit(const std::string& limits);

/// A line of /proc/self/uid_map; see user_namespaces(7).
struct id_range {
  std::uint64_t inside{0};
  std::uint64_t outside{0};
  std::uint64_t count{0};
};

/// Parses a uid map. Stops at the first malformed line, and returns the ranges before it.
[[nodiscard]] std::vector<id_range> parse_id_map(std::istream& map);

}  // namespace muster::grid::node::processes
