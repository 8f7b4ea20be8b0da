#pragma once

namespace muster {

/// Combines several functions into one visitor for `std::visit`.
template <typename... Functions>
struct overloaded : Functions... {
  using Functions::operator()...;
};

// This deduction guide is needed because clang 14 cannot deduce the template arguments of an aggregate.
template <typename... Functions>
overloaded(Functions...) -> overloaded<Functions...>;

}  // namespace muster
