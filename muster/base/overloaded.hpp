#pragma once

namespace muster {

/// Combines several functions into one visitor for `std::visit`.
template <typename... Functions>
struct overloaded : Functions... {
  using Functions::operator()...;
};

}  // namespace muster
