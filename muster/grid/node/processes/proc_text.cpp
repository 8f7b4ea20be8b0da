#include "muster/grid/node/processes/proc_text.hpp"

#include <cstdlib>
#include <sstream>
#include <string_view>

namespace muster::grid::node::processes {

std::uint16_t listed_socket::port() const {
  return static_cast<std::uint16_t>(std::strtoul(&local_address[local_address.find(':') + 1], nullptr, 16));
}

listed_socket parse_socket(const std::string& line) {
  listed_socket out;
  std::istringstream fields{line};
  std::string skipped, inode;
  fields >> skipped >> out.local_address >> out.remote_address >> out.state >> skipped >> skipped >> skipped >>
      out.user >> skipped >> inode;
  out.name = "socket:[" + inode + "]";
  return out;
}

std::optional<uid_t> parse_real_user(const std::string& status) {
  constexpr std::string_view label = "\nUid:";
  const auto start = status.find(label);
  if (start == status.npos) return std::nullopt;
  return static_cast<uid_t>(std::strtoul(&status[start + label.size()], nullptr, 10));
}

std::uint64_t parse_lock_limit(const std::string& limits) {
  constexpr std::string_view row = "Max file locks";
  const std::size_t position = limits.find(row);
  return position == std::string::npos ? 0 : std::strtoull(&limits[position + row.size()], nullptr, 10);
}

std::vector<id_range> parse_id_map(std::istream& map) {
  std::vector<id_range> ranges;
  for (id_range next; map >> next.inside >> next.outside >> next.count;) ranges.push_back(next);
  return ranges;
}

}  // namespace muster::grid::node::processes
