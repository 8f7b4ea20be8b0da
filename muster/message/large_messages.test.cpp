// Tests how often a large message is copied on its way to another node.
//
// Each copy needs a buffer, so the test program counts the allocated bytes by replacing the global `new`. Clang's
// ThreadSanitizer does not allow that, so that build has no tests from this file.

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <functional>
#include <new>

#include "muster/actor/test_system.hpp"
#include "muster/cluster/messaging/buffer_cache.hpp"
#include "muster/cluster/node.hpp"
#include "muster/cluster/test_transport.hpp"
#include "muster/message/inbound.hpp"
#include "tests/support/sanitized.hpp"

#if !defined(MUSTER_THREADS_SANITIZED) || !defined(__clang__)

namespace {

std::atomic<std::size_t>& allocated_bytes() {
  static std::atomic<std::size_t> total{0};
  return total;
}

}  // namespace

// NOLINTBEGIN(cppcoreguidelines-no-malloc): these functions implement `new` and `delete`
void* operator new(std::size_t size, const std::nothrow_t&) noexcept {
  allocated_bytes() += size;
  return std::malloc(size);
}
void* operator new(std::size_t size) {
  void* const out = ::operator new(size, std::nothrow);
  if (out == nullptr) throw std::bad_alloc{};
  return out;
}
void operator delete(void* block) noexcept { std::free(block); }
void operator delete(void* block, std::size_t) noexcept { std::free(block); }
// NOLINTEND(cppcoreguidelines-no-malloc)

namespace muster::message::large_messages {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t image_bytes = 1'000'000;

struct upload {
  static constexpr std::string_view message_name = "large.upload";
  std::string title;
  bytes image;
  std::int64_t checksum{0};
};

class large_upload : public ::testing::Test {
 protected:
  struct process {
    process(const std::string& name, large_upload& fixture)
        : system{name, {.runs_on = fixture.executor_, .log = &log}} {
      cluster::options settings;
      settings.name = name;
      settings.cluster = "shop";
      settings.seeds = {"at-a"};
      node = cluster::join(system, settings,
                           {.over = fixture.network_.make_transport("at-" + name, name),
                            .codecs = inbound_messages(),
                            .wall_clock_ms = 1'000'000,
                            .seed = 5});
    }

    muster::testing::recording_log log;
    actor_system system;
    std::shared_ptr<cluster::node> node;
  };

  large_upload() {
    make_decodable<upload>();
    EXPECT_TRUE(
        run_until([&] { return a_.node->members()->members.size() == 2 && b_.node->members()->members.size() == 2; }));
    const auto store = b_.system.spawn<upload>("store", [this](upload item) { received_.push_back(std::move(item)); });
    store_ = remote_ref_of<upload>(a_.system.kernel(), store.address());
  }

  bool run_until(const std::function<bool()>& done, duration limit = 20s) {
    return executor_->run_until(done, executor_->now() + limit);
  }

  /// Sends `count` messages, one after the other. Returns the allocated bytes as a multiple of their total size.
  double allocated_for(std::size_t count) {
    bytes image(image_bytes);
    std::ranges::generate(image, [next = 0U]() mutable { return static_cast<std::uint8_t>(++next % 251); });
    std::vector<upload> items(count, {"title", image, 42});
    const std::size_t bytes_before = allocated_bytes();
    for (upload& item : items) {
      received_.clear();
      store_.tell(std::move(item));
      EXPECT_TRUE(run_until([&] { return !received_.empty(); }));
      EXPECT_TRUE(received_.at(0).image == image && received_.at(0).checksum == 42);
    }
    return static_cast<double>(allocated_bytes() - bytes_before) / static_cast<double>(count * image_bytes);
  }

  std::shared_ptr<muster::testing::manual_executor> executor_{
      std::make_shared<muster::testing::manual_executor>(/*seed=*/3)};
  cluster::testing::memory_network network_{executor_, /*seed=*/3};
  std::vector<upload> received_;
  process a_{"a", *this};
  process b_{"b", *this};
  actor_ref<upload> store_;
};

TEST_F(large_upload, is_copied_five_times) {
  (void)allocated_for(1);  // the receiver reserves an announced size only after it has seen such a batch
  cluster::buffer_cache::clear();
  // The copies are the encoded content, the sent frames, the received frames, the joined batch and the decoded value.
  EXPECT_LT(allocated_for(1), 5.5);
}

TEST_F(large_upload, reuses_the_buffers_of_earlier_ones) {
  (void)allocated_for(2);
  EXPECT_LT(allocated_for(10), 3.5);
}

TEST_F(large_upload, leaves_no_buffer_behind_on_an_idle_node) {
  (void)allocated_for(2);
  (void)run_until([] { return false; }, 1s);
  EXPECT_EQ(cluster::buffer_cache::take(image_bytes).capacity(), image_bytes);
}

}  // namespace
}  // namespace muster::message::large_messages

#endif
