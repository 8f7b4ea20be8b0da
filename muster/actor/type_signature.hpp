#pragma once

#include <cstddef>
#include <type_traits>
#include <typeinfo>

namespace muster::actor_kernel {

/// The program and each of its shared libraries have their own.
[[gnu::visibility("hidden")]] inline constexpr char this_binary{};

/// By this, a type is recognised in another binary. A shared library with hidden symbols shares no address with its
/// program.
struct type_signature {
  const char* binary{nullptr};
  const std::type_info* info{nullptr};  ///< null without RTTI
  std::size_t size{0};
  std::size_t alignment{0};
};

template <typename T>
constexpr type_signature signature_of() noexcept {
  type_signature out{&this_binary};
#ifdef __cpp_rtti
  out.info = &typeid(std::type_identity<T>);
#endif
  if constexpr (requires { sizeof(T); }) {
    out.size = sizeof(T);
    out.alignment = alignof(T);
  }
  return out;
}

}  // namespace muster::actor_kernel
