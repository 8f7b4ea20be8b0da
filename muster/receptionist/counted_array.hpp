#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <span>
#include <type_traits>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>

namespace muster::receptionist {

/// A CRTP base that makes `Self` an immutable, reference-counted array. The items follow the `Self` object, in the
/// same allocation. Any thread may copy and drop pointers to the object.
template <typename Self, typename Item>
class alignas(Item) counted_array {
 public:
  using pointer = boost::intrusive_ptr<const Self>;

  counted_array(const counted_array&) = delete;
  counted_array& operator=(const counted_array&) = delete;

  [[nodiscard]] std::span<const Item> items() const noexcept {
    static_assert(alignof(Item) <= alignof(Self) && sizeof(Self) % alignof(Item) == 0);
    return {reinterpret_cast<const Item*>(static_cast<const Self*>(this) + 1), count_};
  }

 protected:
  counted_array() noexcept = default;
  ~counted_array() = default;

  /// Returns a one-bit flag that is stored with the item count. The derived class `Self` defines what the flag means.
  [[nodiscard]] bool is_marked() const noexcept { return marked_; }

  /// Creates an object and moves the items into it.
  template <typename... Args>
  [[nodiscard]] static pointer make(std::span<Item> items, bool marked, Args&&... args) {
    static_assert(std::is_nothrow_move_constructible_v<Item>);
    void* const storage = ::operator new(sizeof(Self) + items.size() * sizeof(Item));
    Self* const object = ::new (storage) Self(std::forward<Args>(args)...);
    std::uninitialized_move(items.begin(), items.end(), reinterpret_cast<Item*>(object + 1));
    static_cast<counted_array*>(object)->count_ = static_cast<std::uint32_t>(items.size()) & count_max;
    static_cast<counted_array*>(object)->marked_ = marked;
    return pointer{object};
  }
  /// Creates an object without items, followed by `bytes` of raw storage that `Self` manages.
  template <typename... Args>
  [[nodiscard]] static Self* make_with_storage(std::size_t bytes, bool marked, Args&&... args) {
    void* const storage = ::operator new(sizeof(Self) + bytes);
    Self* const object = ::new (storage) Self(std::forward<Args>(args)...);
    static_cast<counted_array*>(object)->marked_ = marked;
    return object;
  }

 private:
  friend void intrusive_ptr_add_ref(const Self* object) noexcept {
    static_cast<const counted_array*>(object)->ref_count_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const Self* object) noexcept {
    if (static_cast<const counted_array*>(object)->ref_count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    const auto items = object->items();
    std::destroy(items.begin(), items.end());
    object->~Self();
    ::operator delete(const_cast<Self*>(object));
  }

  mutable std::atomic<std::uint32_t> ref_count_{0};
  static constexpr std::uint32_t count_max = 0x7fff'ffffU;
  std::uint32_t count_ : 31 {0};
  bool marked_ : 1 {false};
};

}  // namespace muster::receptionist
