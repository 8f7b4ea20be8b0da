#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <new>

namespace muster::actor_kernel {

/// A per-thread cache of small memory blocks, used by the thread that constructs it. An ask needs nine short-lived
/// blocks, and the general allocator is five times slower. Any thread may free any block.
class block_cache {
 public:
  block_cache() noexcept;
  block_cache(const block_cache&) = delete;
  block_cache& operator=(const block_cache&) = delete;
  ~block_cache();

  /// Allocates a block, from this thread's cache if possible. `bytes` must be a multiple of `sizeof(void*)`.
  [[nodiscard]] static void* allocate(std::size_t bytes);
  static void deallocate(void* block, std::size_t bytes) noexcept;

 private:
  struct free_list {
    std::size_t count{0};
    std::array<void*, 7> blocks{};
  };
  /// Returns the free list for this size, or null if this thread has no cache or the size is too large.
  [[nodiscard]] static free_list* free_list_for(std::size_t bytes) noexcept;

  std::array<free_list, 64> free_lists_{};
};

/// A base for classes whose objects come from the `block_cache`.
struct short_lived {
  // NOLINTNEXTLINE(misc-new-delete-overloads, cert-dcl54-cpp): its counterpart takes the size too
  static void* operator new(std::size_t bytes) { return block_cache::allocate(bytes); }
  static void operator delete(void* block, std::size_t bytes) noexcept { block_cache::deallocate(block, bytes); }
  static void* operator new(std::size_t bytes, std::align_val_t alignment) { return ::operator new(bytes, alignment); }
  static void operator delete(void* block, std::align_val_t alignment) noexcept { ::operator delete(block, alignment); }
};

/// An allocator that takes a container's nodes from the `block_cache`.
template <typename T>
struct short_lived_allocator {
  using value_type = T;

  short_lived_allocator() = default;
  template <typename Other>
  explicit(false) short_lived_allocator(short_lived_allocator<Other>) noexcept {}

  [[nodiscard]] T* allocate(std::size_t count) {
    if (!is_cached(count)) return std::allocator<T>{}.allocate(count);
    return static_cast<T*>(block_cache::allocate(sizeof(T)));
  }
  void deallocate(T* block, std::size_t count) noexcept {
    if (!is_cached(count)) return std::allocator<T>{}.deallocate(block, count);
    block_cache::deallocate(static_cast<void*>(block), sizeof(T));
  }
  friend bool operator==(short_lived_allocator, short_lived_allocator) noexcept { return true; }

 private:
  static constexpr bool is_cached(std::size_t count) noexcept {
    return count == 1 && alignof(T) >= alignof(void*) && alignof(T) <= __STDCPP_DEFAULT_NEW_ALIGNMENT__;
  }
};

}  // namespace muster::actor_kernel
