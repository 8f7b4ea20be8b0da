#include "muster/gossip/stable_hash.hpp"

#include <boost/endian/conversion.hpp>

namespace muster::gossip {

namespace {

// Any odd number with about as many one bits as zero bits works. This is the fractional part of the golden ratio.
constexpr std::uint64_t golden_ratio = 0x9e3779b97f4a7c15U;

/// Reads a text of fewer than 8 characters as a little-endian number.
std::uint64_t word_of(std::string_view text) noexcept {
  std::uint64_t out = 0;
  unsigned shift = 0;
  for (const char character : text) {
    out |= static_cast<std::uint64_t>(static_cast<unsigned char>(character)) << shift;
    shift += 8;
  }
  return out;
}

}  // namespace

std::uint64_t hash_text(std::string_view text, std::uint64_t seed) noexcept {
  std::uint64_t out = mixed(seed + golden_ratio * (text.size() + 1));
  while (text.size() >= 8) {
    out =
        mixed(out ^ boost::endian::load_little_u64(reinterpret_cast<const unsigned char*>(text.data()))) + golden_ratio;
    text.remove_prefix(8);
  }
  return text.empty() ? out : mixed(out ^ word_of(text));
}

std::uint64_t hash_of(std::string_view key, const entry& entry) noexcept {
  std::uint64_t out = hash_text(key);
  out = hash_text(entry.path.view(), out);
  out = mixed(out + golden_ratio * entry.incarnation);
  return hash_text(entry.type.view(), out);
}

node_hash hash_of_name(const node_id& node) noexcept { return node_hash{hash_text(node.view())}; }

std::uint64_t origin_hash(node_hash name_hash, incarnation origin_incarnation, version origin_version) noexcept {
  if (origin_version == version{0}) return 0;
  return mixed(mixed(name_hash.value() + golden_ratio * origin_incarnation.value()) +
               golden_ratio * origin_version.value());
}

}  // namespace muster::gossip
