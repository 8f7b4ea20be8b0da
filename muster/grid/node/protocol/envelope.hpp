#pragma once

#include <cstdint>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/base/uuid.hpp"

/// The *envelope* is the common layout of all small state files: a format number, a database's id, the content and a
/// checksum. See docs/reference/formats.md.
namespace muster::grid::node::envelope {

/// The format version of the state files. Raise it when any file changes so that the previous release cannot read it.
/// The trial run before a reload uses it to decide whether the new program can read the files.
inline constexpr std::uint8_t format = 2;

/// The format of a *bare* file, which has no envelope. Releases up to 0.4.0 wrote such files.
enum class bare_form : std::uint8_t {
  binary,  ///< a binary file whose first byte is 1
  text,
};

struct opened {
  uuid database{};  ///< the grid's database; none if the content belongs to no grid, or the file has no header
  bytes content{};
  bool is_bare{false};
};

[[nodiscard]] bytes seal(const uuid& database, byte_view content);
/// Verifies a state file's header and checksum, and returns its content. Fails with `corrupt`, or with `incompatible`
/// for an intact file of a later format. The caller must prefix the error message with the file's name.
[[nodiscard]] result<opened> open(byte_view file, bare_form form = bare_form::binary);

}  // namespace muster::grid::node::envelope
