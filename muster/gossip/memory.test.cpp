// Bounds the memory used per registration.
//
// The test program counts allocations by replacing the global operators. Unlike malloc's statistics, this also works
// under AddressSanitizer. Clang's ThreadSanitizer does not allow replacing the operators.

#include <gtest/gtest.h>
#include <malloc.h>

#include <atomic>
#include <cstdlib>
#include <new>

#include "muster/gossip/test_network.hpp"
#include "tests/support/sanitized.hpp"

#if !defined(MUSTER_THREADS_SANITIZED) || !defined(__clang__)

namespace {

std::atomic<std::size_t> held_bytes{0};

/// malloc adds one word of overhead to each block.
std::size_t cost_of(void* block) { return malloc_usable_size(block) + sizeof(std::size_t); }

}  // namespace

void* operator new(std::size_t size) {
  void* const out = std::malloc(size);
  if (out == nullptr) throw std::bad_alloc{};
  held_bytes += cost_of(out);
  return out;
}
void* operator new[](std::size_t size) { return ::operator new(size); }
void operator delete(void* block) noexcept {
  if (block != nullptr) {
    held_bytes -= cost_of(block);
    std::free(block);
  }
}
void operator delete[](void* block) noexcept { ::operator delete(block); }
void operator delete(void* block, std::size_t) noexcept { ::operator delete(block); }
void operator delete[](void* block, std::size_t) noexcept { ::operator delete(block); }

namespace muster::gossip::testing {
namespace {

// Not reduced under sanitizers: with fewer registrations, the log of recent operations would distort the average.
constexpr std::size_t many = 100'000;

class memory : public ::testing::Test {
 protected:
  memory() { net_.start_all(2); }

  void register_all(bool own_path_each) {
    for (std::size_t i = 0; i < many; ++i) {
      const std::string key = fmt::format("service-{:08}", i);  // 16 characters
      const std::string path = own_path_each ? fmt::format("/user/worker-{:06}", i) : "/user/worker";
      ASSERT_TRUE(net_.gossip("A").add(key, some_entry(path, 1, "::Demo::Api")));
    }
  }
  /// A's outgoing messages, encoded.
  [[nodiscard]] std::vector<bytes> encoded_output() {
    std::vector<bytes> out;
    for (const outgoing& effect : net_.gossip("A").poll_ready().messages) {
      out.push_back(encode(effect.message));
    }
    return out;
  }
  void deliver(const std::vector<bytes>& all) {
    for (const bytes& encoded : all) {
      net_.gossip("B").handle_message(net_.at("A").id, *decode(encoded), net_.now());
      (void)net_.gossip("B").poll_ready();
    }
    ASSERT_EQ(net_.gossip("B").registration_count(), many);
  }
  void expect_below(std::size_t bytes_each_max, bool own_path_each) {
    const std::size_t before = held_bytes;
    register_all(own_path_each);
    std::vector<bytes> sent = encoded_output();
    std::size_t sent_bytes = 0;
    for (const bytes& encoded : sent) {
      sent_bytes += encoded.size();
    }
    const std::size_t full = held_bytes;
    deliver(sent);
    const std::size_t remote = held_bytes - full;
    sent = std::vector<bytes>{};
    const std::size_t local = held_bytes - before - remote;
    RecordProperty("local_bytes", static_cast<int>(local / many));
    RecordProperty("remote_bytes", static_cast<int>(remote / many));
    RecordProperty("wire_bytes", static_cast<int>(sent_bytes / many));
    EXPECT_LT(local / many, bytes_each_max);
    EXPECT_LT(remote / many, bytes_each_max);
  }
  network net_;
};

TEST_F(memory, of_a_registration_is_small_when_each_has_its_own_path) { expect_below(200, true); }

TEST_F(memory, of_a_registration_is_smaller_when_actors_have_many_keys) { expect_below(150, false); }

TEST_F(memory, is_freed_when_the_node_that_made_the_registrations_is_forgotten) {
  register_all(true);
  const std::vector<bytes> sent = encoded_output();
  const std::size_t before = held_bytes;
  deliver(sent);
  const std::size_t full = held_bytes - before;
  net_.gossip("B").forget(net_.at("A").id, net_.now());
  EXPECT_EQ(net_.gossip("B").poll_ready().changes.size(), many);
  // Only the log of recent operations remains.
  EXPECT_LT(held_bytes - before, full / 4);
}

TEST_F(memory, does_not_grow_with_changes_that_cancel_each_other) {
  constexpr int until_full = 20'000;
  std::size_t after_some = 0;
  for (int i = 0; i < (tests::sanitized ? 2 : 3) * until_full; ++i) {
    net_.add("A", "flips");
    net_.remove("A", "flips");
    net_.settle();
    if (i == until_full) {
      after_some = held_bytes;  // both nodes' logs of recent operations have reached their limit
    }
  }
  EXPECT_LT(held_bytes, after_some + 200'000);
}

}  // namespace
}  // namespace muster::gossip::testing

#endif
