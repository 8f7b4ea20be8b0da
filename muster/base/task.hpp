#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

#include "muster/base/invariant.hpp"

namespace muster {

/// A move-only `std::function<void()>`, for callables that own a reply, a promise or a session. Callables up to
/// `inline_bytes` are stored inline, larger ones on the heap.
class task {
 public:
  static constexpr std::size_t inline_bytes = 48;

  task() noexcept = default;

  template <typename Callable>
  requires(!std::same_as<std::remove_cvref_t<Callable>, task> && std::invocable<std::remove_cvref_t<Callable>&>)
      // Implicit on purpose: callers can pass a lambda directly to `post`.
      task(Callable&& callable) {  // NOLINT(google-explicit-constructor,bugprone-forwarding-reference-overload)
    using stored = std::remove_cvref_t<Callable>;
    if constexpr (fits_inline<stored>) {
      ::new (static_cast<void*>(space_)) stored(std::forward<Callable>(callable));
      operations_ = &inline_operations<stored>;
    } else {
      auto owned = std::make_unique<stored>(std::forward<Callable>(callable));
      ::new (static_cast<void*>(space_)) stored*(owned.release());
      operations_ = &heap_operations<stored>;
    }
  }

  task(task&& other) noexcept { take(other); }
  task& operator=(task&& other) noexcept {
    if (this != &other) {
      reset();
      take(other);
    }
    return *this;
  }
  task(const task&) = delete;
  task& operator=(const task&) = delete;
  ~task() { reset(); }

  explicit operator bool() const noexcept { return operations_ != nullptr; }

  void operator()() {
    MUSTER_INVARIANT(operations_ != nullptr, "an empty task must not be called");
    operations_->call(space_);
  }

  /// Destroys the callable and all it owns.
  void reset() noexcept {
    if (operations_ != nullptr) std::exchange(operations_, nullptr)->destroy(space_);
  }

 private:
  struct operations {
    void (*call)(void*);
    /// Moves the callable from the first address to the second, and destroys the source.
    void (*relocate)(void*, void*) noexcept;
    void (*destroy)(void*) noexcept;
  };

  template <typename T>
  static constexpr bool fits_inline =
      sizeof(T) <= inline_bytes && alignof(T) <= alignof(std::max_align_t) && std::is_nothrow_move_constructible_v<T>;

  template <typename T>
  static constexpr operations inline_operations{[](void* at) { (*static_cast<T*>(at))(); },
                                                [](void* from, void* to) noexcept {
                                                  T* source = static_cast<T*>(from);
                                                  ::new (to) T(std::move(*source));
                                                  source->~T();
                                                },
                                                [](void* at) noexcept { static_cast<T*>(at)->~T(); }};

  template <typename T>
  static constexpr operations heap_operations{
      [](void* at) { (**static_cast<T**>(at))(); },
      [](void* from, void* to) noexcept { ::new (to) T*(*static_cast<T**>(from)); },
      [](void* at) noexcept { std::default_delete<T>{}(*static_cast<T**>(at)); }};

  void take(task& other) noexcept {
    operations_ = std::exchange(other.operations_, nullptr);
    if (operations_ != nullptr) operations_->relocate(other.space_, space_);
  }

  const operations* operations_{nullptr};
  alignas(std::max_align_t) std::byte space_[inline_bytes];
};

}  // namespace muster
