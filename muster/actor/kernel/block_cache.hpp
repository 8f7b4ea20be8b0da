#pragma once

#include <cstddef>
#include <memory>
#include <new>

namespace muster::actor_kernel {

/// A cache of small memory blocks in front of `operator new`, which is several times slower. Any thread may free any
/// block.
///
/// Each thread keeps up to two *batches* of free blocks of each size. A thread that frees more than it allocates, such
/// as the receiver of a stream, passes its full batches to a shared *depot*, from which the sender takes them. So
/// threads meet once for each batch, and not for each block (Bonwick and Adams, "Magazines and Vmem", 2001).
class block_cache {
 public:
  static constexpr std::size_t block_bytes_max = 2048;  ///< larger blocks are not cached
  static constexpr std::size_t batch_bytes_max = std::size_t{32} * 1024;
  static constexpr std::size_t depot_batches_max = 16;  ///< for each size

  [[nodiscard]] static void* allocate(std::size_t bytes);
  /// `bytes` must be the size that was passed to `allocate`.
  static void deallocate(void* block, std::size_t bytes) noexcept;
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
