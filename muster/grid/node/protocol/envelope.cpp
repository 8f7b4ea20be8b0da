#include "muster/grid/node/protocol/envelope.hpp"

#include <xxhash.h>

#include <algorithm>
#include <array>

#include "muster/base/codec.hpp"

namespace muster::grid::node::envelope {
namespace {

/// The first bytes of a state file. They distinguish it from an old file without a header: no such file begins with
/// 0xfe, and no text file contains a zero byte.
constexpr std::array<std::uint8_t, 8> magic{0xfe, 0, 'm', 'u', 's', 't', 'e', 'r'};
constexpr std::size_t checksum_bytes = sizeof(std::uint64_t);

bool is_bare(byte_view file, bare_form form) {
  if (file.empty()) return false;
  if (form == bare_form::text) {
    return std::ranges::all_of(file,
                               [](std::uint8_t byte) { return byte == '\n' || (byte >= ' ' && byte < magic[0]); });
  }
  // Old binary files begin with 1. Also compare the rest of the magic number, in case this is a file of the new format
  // whose first byte is corrupt.
  return file[0] == 1 && (file.size() < magic.size() || !std::equal(magic.begin() + 1, magic.end(), &file[1]));
}

}  // namespace

bytes seal(const uuid& database, byte_view content) {
  byte_writer out;
  out.raw(magic);
  out.u8(format);
  out.id(database);
  out.raw(content);
  auto file = std::move(out).take();
  auto checksum = XXH3_64bits(file.data(), file.size());
  for (std::size_t i = 0; i < checksum_bytes; ++i, checksum >>= 8U) file.push_back(static_cast<std::uint8_t>(checksum));
  return file;
}

result<opened> open(byte_view file, bare_form form) {
  if (is_bare(file, form)) return opened{.content = {file.begin(), file.end()}, .is_bare = true};
  if (file.size() < magic.size() + checksum_bytes) return fail(errc::corrupt, "it is corrupt (too short)");
  // Verify the checksum first, so that a corrupt format number is not mistaken for a later format.
  const auto covered = file.first(file.size() - checksum_bytes);
  if (byte_reader{file.last(checksum_bytes)}.u64() != XXH3_64bits(covered.data(), covered.size())) {
    return fail(errc::corrupt, "it is corrupt (wrong checksum)");
  }
  byte_reader in{covered.subspan(magic.size())};
  if (const auto found = in.u8(); found > format) {
    return fail(
        errc::incompatible,
        "a later release has written it in format {}, but this release reads only up to format {}; upgrade Muster",
        found, format);
  }
  const auto database = in.id();
  const auto content = in.rest();
  if (in.failed()) return fail(errc::corrupt, "it is corrupt (too short)");
  return opened{database, {content.begin(), content.end()}};
}

}  // namespace muster::grid::node::envelope
