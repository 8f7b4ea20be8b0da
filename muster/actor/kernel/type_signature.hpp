#pragma once

#include <cstddef>
#include <type_traits>
#include <typeinfo>

namespace muster::actor_kernel {

/// The address of this variable identifies a binary: the program and each shared library have their own copy.
[[gnu::visibility("hidden")]] inline constexpr char this_binary{};

/// Identifies a type across binaries. Addresses cannot do that, because a shared library with hidden symbols has its
/// own copy of each variable.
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
