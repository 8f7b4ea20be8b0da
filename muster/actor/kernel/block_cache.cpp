#include "muster/actor/kernel/block_cache.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <span>
#include <utility>

#include "muster/actor/kernel/thread_counters.hpp"

// This symbol is defined if the program uses AddressSanitizer, even if this library was built without it.
extern "C" [[gnu::weak]] void __asan_init();  // NOLINT(bugprone-reserved-identifier, readability-identifier-naming)

namespace muster::actor_kernel {
namespace {

// The sizes of blocks are 8, 24, 40 and so on, to which glibc's malloc rounds a request anyway.
constexpr std::size_t size_class_of(std::size_t bytes) noexcept { return (bytes + 7) / 16; }
constexpr std::size_t bytes_of(std::size_t size_class) noexcept { return size_class * 16 + 8; }
constexpr std::size_t size_class_count = size_class_of(block_cache::block_bytes_max) + 1;

/// Free blocks of one size. The pointers are in an array, and not in the blocks, which may be in another core's cache.
struct block_batch {
  static constexpr std::size_t count_max = 256;

  explicit block_batch(std::size_t size_class) noexcept
      : capacity{std::min(count_max, block_cache::batch_bytes_max / bytes_of(size_class))} {}
  block_batch(const block_batch&) = delete;
  block_batch& operator=(const block_batch&) = delete;
  ~block_batch() {
    for (void* const block : std::span{blocks}.first(count)) ::operator delete(block);
  }

  const std::size_t capacity;
  std::size_t count{0};
  std::array<void*, count_max> blocks;
};
using batch_ptr = std::unique_ptr<block_batch>;

/// The full batches of one size that any thread may take. It has no lock, so it also works in the child of a `fork`.
class alignas(cache_line_bytes) batch_depot {
 public:
  /// Frees the batch if the depot is full.
  void put(batch_ptr full) noexcept {
    for (auto& place : places_) {
      block_batch* none = nullptr;
      if (place.load(std::memory_order_relaxed) == nullptr && place.compare_exchange_strong(none, full.get())) {
        return static_cast<void>(full.release());
      }
    }
  }
  /// Returns null if the depot is empty.
  [[nodiscard]] batch_ptr take() noexcept {
    for (auto& place : places_) {
      if (place.load(std::memory_order_relaxed) == nullptr) continue;
      if (batch_ptr full{place.exchange(nullptr)}) return full;
    }
    return nullptr;
  }

 private:
  std::array<std::atomic<block_batch*>, block_cache::depot_batches_max> places_{};
};
constinit std::array<batch_depot, size_class_count> depots;

/// A thread's batches of one size. `spare` is null, empty or full. With two batches, a thread that allocates about as
/// much as it frees seldom visits the depot.
struct batch_pair {
  batch_ptr current;
  batch_ptr spare;
};
thread_local batch_pair* this_threads_batches{nullptr};  // an array, by size class
thread_local bool has_made_batches{false};

/// Returns this thread's batches, or null if it has no cache, for example because it is exiting.
batch_pair* batches_for(std::size_t bytes) noexcept {
  struct thread_cache {
    thread_cache() noexcept { this_threads_batches = batches.data(); }
    ~thread_cache() { this_threads_batches = nullptr; }
    std::array<batch_pair, size_class_count> batches;
  };
  // AddressSanitizer must see each deallocation to detect a use after free.
  if (!std::exchange(has_made_batches, true) && &__asan_init == nullptr) thread_local thread_cache cache;
  if (this_threads_batches == nullptr || bytes > block_cache::block_bytes_max) return nullptr;
  return &this_threads_batches[size_class_of(bytes)];
}

block_batch* current_batch(std::size_t bytes) noexcept {
  if (this_threads_batches == nullptr || bytes > block_cache::block_bytes_max) return nullptr;
  return this_threads_batches[size_class_of(bytes)].current.get();
}

[[gnu::noinline]] void* refill_and_allocate(std::size_t bytes) {
  const std::size_t size_class = size_class_of(bytes);
  if (batch_pair* const own = batches_for(bytes)) {
    if (own->spare && own->spare->count != 0) {
      own->current.swap(own->spare);
    } else if (batch_ptr full = depots[size_class].take()) {
      own->current = std::move(full);
    }
    if (own->current && own->current->count != 0) return own->current->blocks[--own->current->count];
  }
  return ::operator new(&__asan_init == nullptr ? bytes_of(size_class) : bytes);
}

[[gnu::noinline]] void make_room_and_deallocate(void* block, std::size_t bytes) noexcept {
  batch_pair* const own = batches_for(bytes);
  if (own == nullptr) return ::operator delete(block);
  own->current.swap(own->spare);
  if (own->current && own->current->count != 0) depots[size_class_of(bytes)].put(std::move(own->current));
  if (!own->current) own->current.reset(new (std::nothrow) block_batch{size_class_of(bytes)});
  if (!own->current) return ::operator delete(block);
  own->current->blocks[own->current->count++] = block;
}

}  // namespace

void* block_cache::allocate(std::size_t bytes) {
  block_batch* const batch = current_batch(bytes);
  return batch != nullptr && batch->count != 0 ? batch->blocks[--batch->count] : refill_and_allocate(bytes);
}

void block_cache::deallocate(void* block, std::size_t bytes) noexcept {
  block_batch* const batch = current_batch(bytes);
  if (batch == nullptr || batch->count == batch->capacity) return make_room_and_deallocate(block, bytes);
  batch->blocks[batch->count++] = block;
}

}  // namespace muster::actor_kernel
