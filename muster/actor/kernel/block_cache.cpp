#include "muster/actor/kernel/block_cache.hpp"

#include <span>

// This symbol is defined if the program uses AddressSanitizer, even if this library was built without it.
extern "C" [[gnu::weak]] void __asan_init();  // NOLINT(bugprone-reserved-identifier, readability-identifier-naming)

namespace muster::actor_kernel {
namespace {

thread_local block_cache* this_threads_cache{nullptr};

}  // namespace

block_cache::block_cache() noexcept {
  // Disable the cache under AddressSanitizer, which must see each deallocation to detect a use after free.
  if (&__asan_init == nullptr) this_threads_cache = this;
}

block_cache::~block_cache() {
  this_threads_cache = nullptr;
  for (const free_list& kept : free_lists_) {
    for (void* const block : std::span{kept.blocks}.first(kept.count)) ::operator delete(block);
  }
}

inline block_cache::free_list* block_cache::free_list_for(std::size_t bytes) noexcept {
  block_cache* const cache = this_threads_cache;
  const std::size_t index = bytes / sizeof(void*);
  return cache != nullptr && index < cache->free_lists_.size() ? &cache->free_lists_[index] : nullptr;
}

void* block_cache::allocate(std::size_t bytes) {
  free_list* const kept = free_list_for(bytes);
  return kept != nullptr && kept->count != 0 ? kept->blocks[--kept->count] : ::operator new(bytes);
}

void block_cache::deallocate(void* block, std::size_t bytes) noexcept {
  free_list* const kept = free_list_for(bytes);
  if (kept == nullptr || kept->count == kept->blocks.size()) return ::operator delete(block);
  kept->blocks[kept->count++] = block;
}

}  // namespace muster::actor_kernel
