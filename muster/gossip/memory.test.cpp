// Tests how much memory a registration takes.
//
// The test program counts allocations by replacing the global `new` and `delete`. Unlike malloc's statistics, this also
// works under AddressSanitizer. Clang's ThreadSanitizer does not allow replacing these operators, so that build has no
// tests from this file.

#include <gtest/gtest.h>
#include <malloc.h>

#include <atomic>
#include <cstdlib>
#include <new>

#include "muster/gossip/test_network.hpp"
#include "tests/support/sanitized.hpp"

#if !defined(MUSTER_THREADS_SANITIZED) || !defined(__clang__)

namespace {

std::atomic<std::size_t> allocated_bytes{0};

/// malloc adds one word of overhead to each block.
std::size_t cost_of(void* block) { return malloc_usable_size(block) + sizeof(std::size_t); }

}  // namespace

void* operator new(std::size_t size) {
  void* const out = std::malloc(size);
  if (out == nullptr) throw std::bad_alloc{};
  allocated_bytes += cost_of(out);
  return out;
}
void* operator new[](std::size_t size) { return ::operator new(size); }
void operator delete(void* block) noexcept {
  if (block != nullptr) {
    allocated_bytes -= cost_of(block);
    std::free(block);
  }
}
void operator delete[](void* block) noexcept { ::operator delete(block); }
void operator delete(void* block, std::size_t) noexcept { ::operator delete(block); }
void operator delete[](void* block, std::size_t) noexcept { ::operator delete(block); }

namespace muster::gossip::testing {
namespace {

// Do not lower this number for sanitizer builds: gossip's log of recent operations would then distort the average.
constexpr std::size_t registration_total = 100'000;

class memory : public ::testing::Test {
 protected:
  memory() { net_.start_all(2); }

  void register_all(bool has_distinct_paths) {
    for (std::size_t i = 0; i < registration_total; ++i) {
      const std::string key = fmt::format("service-{:08}", i);  // 16 characters
      const std::string path = has_distinct_paths ? fmt::format("/user/worker-{:06}", i) : "/user/worker";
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
  void deliver(const std::vector<bytes>& messages) {
    for (const bytes& encoded : messages) {
      net_.gossip("B").handle_message(net_.at("A").id, *decode(encoded), net_.now());
      (void)net_.gossip("B").poll_ready();
    }
    ASSERT_EQ(net_.gossip("B").registration_count(), registration_total);
  }
  void expect_below(std::size_t bytes_per_registration_max, bool has_distinct_paths) {
    const std::size_t before = allocated_bytes;
    register_all(has_distinct_paths);
    std::vector<bytes> sent = encoded_output();
    std::size_t sent_bytes = 0;
    for (const bytes& encoded : sent) {
      sent_bytes += encoded.size();
    }
    const std::size_t before_delivery = allocated_bytes;
    deliver(sent);
    const std::size_t remote_bytes = allocated_bytes - before_delivery;
    sent = std::vector<bytes>{};
    const std::size_t local_bytes = allocated_bytes - before - remote_bytes;
    RecordProperty("local_bytes", static_cast<int>(local_bytes / registration_total));
    RecordProperty("remote_bytes", static_cast<int>(remote_bytes / registration_total));
    RecordProperty("wire_bytes", static_cast<int>(sent_bytes / registration_total));
    EXPECT_LT(local_bytes / registration_total, bytes_per_registration_max);
    EXPECT_LT(remote_bytes / registration_total, bytes_per_registration_max);
  }
  network net_;
};

TEST_F(memory, of_a_registration_is_small_when_each_has_its_own_path) {
  expect_below(/*bytes_per_registration_max=*/200, /*has_distinct_paths=*/true);
}

TEST_F(memory, of_a_registration_is_smaller_when_actors_have_many_keys) {
  expect_below(/*bytes_per_registration_max=*/150, /*has_distinct_paths=*/false);
}

TEST_F(memory, is_freed_when_the_node_that_made_the_registrations_is_forgotten) {
  register_all(/*has_distinct_paths=*/true);
  const std::vector<bytes> sent = encoded_output();
  const std::size_t before = allocated_bytes;
  deliver(sent);
  const std::size_t remote_bytes = allocated_bytes - before;
  net_.gossip("B").forget(net_.at("A").id, net_.now());
  EXPECT_EQ(net_.gossip("B").poll_ready().changes.size(), registration_total);
  // Only the log of recent operations remains.
  EXPECT_LT(allocated_bytes - before, remote_bytes / 4);
}

TEST_F(memory, does_not_grow_with_changes_that_cancel_each_other) {
  constexpr int rounds_to_fill_log = 20'000;
  std::size_t bytes_with_full_log = 0;
  for (int i = 0; i < (tests::sanitized ? 2 : 3) * rounds_to_fill_log; ++i) {
    net_.add("A", "flips");
    net_.remove("A", "flips");
    net_.settle();
    if (i == rounds_to_fill_log) {
      bytes_with_full_log = allocated_bytes;  // both nodes' logs of recent operations have reached their limit
    }
  }
  EXPECT_LT(allocated_bytes, bytes_with_full_log + 200'000);
}

}  // namespace
}  // namespace muster::gossip::testing

#endif
