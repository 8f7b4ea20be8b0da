#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <new>
#include <type_traits>
#include <utility>

#include "muster/base/invariant.hpp"

namespace muster {

/// A move-only `std::function<void()>`, for callables that cannot be copied, such as a lambda that owns a promise.
/// A callable is stored inline if it fits `inline_bytes`, is not over-aligned and has a `noexcept` move constructor.
/// Otherwise it is stored on the heap.
class task {
 public:
  static constexpr std::size_t inline_bytes = 48;

  task() noexcept = default;

  template <typename Callable>
    requires(!std::same_as<std::remove_cvref_t<Callable>, task> && std::invocable<std::remove_cvref_t<Callable>&>)
  // Implicit on purpose: callers can pass a lambda wherever a `task` is expected.
  task(Callable&& callable) {  // NOLINT(google-explicit-constructor,bugprone-forwarding-reference-overload)
    using stored_type = std::remove_cvref_t<Callable>;
    if constexpr (fits_inline<stored_type>) {
      ::new (static_cast<void*>(storage_)) stored_type(std::forward<Callable>(callable));
      operations_ = &inline_operations<stored_type>;
    } else {
      auto heap_callable = std::make_unique<stored_type>(std::forward<Callable>(callable));
      ::new (static_cast<void*>(storage_)) stored_type*(heap_callable.release());
      operations_ = &heap_operations<stored_type>;
    }
  }

  task(task&& other) noexcept { move_from(other); }
  task& operator=(task&& other) noexcept {
    if (this != &other) {
      reset();
      move_from(other);
    }
    return *this;
  }
  task(const task&) = delete;
  task& operator=(const task&) = delete;
  ~task() { reset(); }

  explicit operator bool() const noexcept { return operations_ != nullptr; }

  void operator()() {
    MUSTER_INVARIANT(operations_ != nullptr, "an empty task must not be called");
    operations_->call(storage_);
  }

  /// Destroys the callable and all it owns.
  void reset() noexcept {
    if (operations_ != nullptr) std::exchange(operations_, nullptr)->destroy(storage_);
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
  static constexpr operations inline_operations{[](void* storage) { (*static_cast<T*>(storage))(); },
                                                [](void* from, void* to) noexcept {
                                                  T* source = static_cast<T*>(from);
                                                  ::new (to) T(std::move(*source));
                                                  source->~T();
                                                },
                                                [](void* storage) noexcept { static_cast<T*>(storage)->~T(); }};

  template <typename T>
  static constexpr operations heap_operations{
      [](void* storage) { (**static_cast<T**>(storage))(); },
      [](void* from, void* to) noexcept { ::new (to) T*(*static_cast<T**>(from)); },
      [](void* storage) noexcept { std::default_delete<T>{}(*static_cast<T**>(storage)); }};

  void move_from(task& other) noexcept {
    operations_ = std::exchange(other.operations_, nullptr);
    if (operations_ != nullptr) operations_->relocate(other.storage_, storage_);
  }

  const operations* operations_{nullptr};
  alignas(std::max_align_t) std::byte storage_[inline_bytes];
};

}  // namespace muster
