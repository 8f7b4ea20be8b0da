#include "muster/grid/replication/journal/checksum.hpp"

#include <xxhash.h>

#include <array>
#include <boost/endian/conversion.hpp>

namespace muster::grid::replication {
namespace {

// Each checksum includes a number for the kind of record. The row tables use 0 to 255, so other kinds begin at 256.
constexpr std::uint64_t space_of_changes = 256;
constexpr std::uint64_t space_of_names = 257;

std::uint64_t checksum_in(std::uint64_t space, std::uint64_t key, byte_view value) noexcept {
  std::array<std::uint64_t, 3> words{space, key, XXH3_64bits(value.data(), value.size())};
  for (auto& word : words) boost::endian::native_to_little_inplace(word);
  return XXH3_64bits(words.data(), sizeof words);
}

}  // namespace

std::uint64_t row_checksum(std::uint8_t table, std::uint64_t key, byte_view value) noexcept {
  return checksum_in(table, key, value);
}

std::uint64_t change_checksum(serial number, byte_view change) noexcept {
  return checksum_in(space_of_changes, number.value(), change);
}

std::uint64_t named_checksum(std::string_view name, byte_view value) noexcept {
  return checksum_in(space_of_names, XXH3_64bits(name.data(), name.size()), value);
}

}  // namespace muster::grid::replication
