#include "muster/actor/kernel/thread_counters.hpp"

#include <bit>
#include <limits>

namespace muster::actor_kernel {
namespace {

static_assert(thread_slots_max == std::numeric_limits<std::uint64_t>::digits);

std::atomic<std::uint64_t> taken_slots{0};  // one bit per slot
// This thread's index into the per-thread counters. It is not a member of `slot_lease`, because it must outlive that
// object: other thread-local destructors may still send messages, which reads the index.
thread_local std::size_t own_slot{slot_not_chosen};

class slot_lease {
 public:
  slot_lease() noexcept {
    std::uint64_t taken = taken_slots.load();
    do {
      own_slot = static_cast<std::size_t>(std::countr_one(taken));
    } while (own_slot < thread_slots_max && !taken_slots.compare_exchange_weak(taken, taken | own_bit()));
  }
  slot_lease(const slot_lease&) = delete;
  slot_lease& operator=(const slot_lease&) = delete;
  ~slot_lease() {
    if (own_slot < thread_slots_max) taken_slots.fetch_and(~own_bit());
    own_slot = thread_slots_max;
  }

 private:
  [[nodiscard]] static std::uint64_t own_bit() noexcept { return std::uint64_t{1} << own_slot; }
};

void lease_slot() noexcept { thread_local const slot_lease held; }

}  // namespace

std::size_t known_thread_slot() noexcept { return own_slot; }

std::size_t this_thread_slot() noexcept {
  if (own_slot == slot_not_chosen) lease_slot();
  return own_slot;
}

}  // namespace muster::actor_kernel
