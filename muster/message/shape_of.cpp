#include "muster/message/shape_of.hpp"

#include <algorithm>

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

}  // namespace muster::message
