#pragma once

#include <string_view>
#include <utility>

#include "muster/base/codec.hpp"
#include "muster/cluster/shape.hpp"

namespace muster::cluster {

/// Announces a message type's name and byte layout to a peer. It is sent as `link_notice::shape`. The content is the
/// type's name, the shape without notes, and the shape with notes if it has any.
struct shape_notice {
  std::string_view name;
  std::string_view shape;

  friend bool operator==(const shape_notice&, const shape_notice&) = default;
};

[[nodiscard]] inline bytes encode_shape_notice(const shape_notice& announced) {
  byte_writer out;
  out.string(announced.name);
  // Release 0.9.0 knows no notes, and ignores a third string.
  out.string(without_notes(announced.shape));
  if (announced.shape.contains('#')) out.string(announced.shape);
  return std::move(out).take();
}

/// Decodes a notice into views of `input`. A malformed notice yields an empty shape, which is compatible with every
/// other shape.
[[nodiscard]] inline shape_notice decode_shape_notice(byte_view input) noexcept {
  byte_reader in{input};
  const std::string_view name = in.string();
  const std::string_view letters = in.string();
  return {name, in.failed() || in.at_end() ? letters : in.string()};
}

}  // namespace muster::cluster
