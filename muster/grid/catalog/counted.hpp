#pragma once

#include <atomic>
#include <cstdint>

#include <boost/smart_ptr/intrusive_ptr.hpp>

namespace muster::grid::catalog {

/// A reference to a shared immutable record. Copies of a `catalog::state` share their records, and any thread may
/// release the last reference.
template <typename Record>
using ref = boost::intrusive_ptr<const Record>;

/// The base class that holds a record's reference count. It takes four bytes and, unlike `std::shared_ptr`, needs no
/// control block. If records are not created with plain `new`, `Derived` must have a `static void
/// destroy(const Derived*) noexcept`.
template <typename Derived>
class counted {
 public:
  counted(const counted&) = delete;
  counted& operator=(const counted&) = delete;

  /// True if the caller's reference is the only one. Only then may a record be changed, and only by the one thread that
  /// changes the catalog.
  [[nodiscard]] bool is_unshared() const noexcept { return references_.load(std::memory_order_acquire) == 1; }

  friend void intrusive_ptr_add_ref(const Derived* record) noexcept {
    record->references_.fetch_add(1, std::memory_order_relaxed);
  }
  friend void intrusive_ptr_release(const Derived* record) noexcept {
    // If this is the only reference, the costly atomic decrement is skipped.
    if (record->is_unshared() || record->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) {
      if constexpr (requires { Derived::destroy(record); }) {
        Derived::destroy(record);
      } else {
        delete record;
      }
    }
  }

 protected:
  counted() noexcept = default;
  ~counted() = default;

 private:
  mutable std::atomic<std::uint32_t> references_{0};
};

}  // namespace muster::grid::catalog
