#include "muster/cluster/wire/old_requests.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>

#include "muster/actor/remote.hpp"

namespace muster::cluster {
namespace {

using actor_kernel::ask_path_prefix;

/// Whether `node` is encoded next to a path, given the bytes `before` and `after` that path. `message::write_ref`
/// writes the node after the path and the actor's number; `cluster::write_address` writes it before them.
bool is_next_to_path(const actor_node& node, byte_view before, byte_view after) {
  byte_reader ref{after};
  (void)ref.u64();
  if (ref.string() == node.name && ref.u64() == node.incarnation.value()) return true;
  byte_writer address;
  address.string(node.name);
  address.size(node.incarnation.value());
  const bytes start = std::move(address).take();
  return before.size() >= start.size() && std::ranges::equal(before.last(start.size()), start);
}

}  // namespace

std::vector<std::uint64_t> asks_named_in(byte_view content, const actor_node& asker) {
  const std::string_view text{reinterpret_cast<const char*>(content.data()), content.size()};
  std::vector<std::uint64_t> numbers;
  for (auto at = text.find(ask_path_prefix, 1); at != text.npos; at = text.find(ask_path_prefix, at + 1)) {
    // An ask's path is short, so its length prefix is a single byte.
    const std::string_view path = text.substr(at, content[at - 1]);
    if (path.size() <= ask_path_prefix.size()) continue;
    std::uint64_t number = 0;
    const char* const end = path.data() + path.size();
    if (std::from_chars(path.data() + ask_path_prefix.size(), end, number).ptr != end) continue;
    if (is_next_to_path(asker, content.first(at - 1), content.subspan(at + path.size()))) numbers.push_back(number);
  }
  return numbers;
}

}  // namespace muster::cluster
