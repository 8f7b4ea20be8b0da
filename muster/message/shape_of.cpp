#include "muster/message/shape_of.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace muster::message {

void shape_writer::add_block(describer content) {
  if (std::ranges::contains(open_blocks, content)) {
    text += "{?}";  // a recursive type; only its outermost occurrence is described
    return;
  }
  open_blocks.push_back(content);
  text += '{';
  content(*this);
  text += '}';
  open_blocks.pop_back();
}

void shape_writer::add_note(std::uint32_t subject, std::intmax_t value, std::intmax_t divisor) {
  if (note_bytes >= cluster::shape_note_bytes_max) return;
  const auto note = fmt::format("#{:x}={}{};", subject, value, divisor == 1 ? "" : fmt::format("/{}", divisor));
  text += note;
  note_bytes += note.size();
}

}  // namespace muster::message
