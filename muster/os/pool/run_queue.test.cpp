#include "muster/os/pool/run_queue.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace muster::os::run_queue_tests {
namespace {

// Values of `runnable::spawn_depth`.
enum origin : std::uint8_t { woken, spawned, descendant };

/// A queue whose turns carry a number.
class numbered_queue {
 public:
  void push(origin from, std::size_t number) {
    turns_.emplace_back(number).spawn_depth = from;
    queue_.push(turns_.back());
  }
  void adopt(numbered_queue& other) {
    std::vector<runnable*> turns;
    while (other.size() != 0) turns.push_back(&other.queue_.pop_oldest());
    queue_.adopt(turns);
  }
  std::size_t pop() { return static_cast<turn&>(queue_.pop()).number; }
  std::size_t pop_oldest() { return static_cast<turn&>(queue_.pop_oldest()).number; }
  [[nodiscard]] std::size_t half() const { return queue_.half(/*count_max=*/100); }
  [[nodiscard]] std::size_t size() const { return queue_.size(); }

 private:
  struct turn final : runnable {
    explicit turn(std::size_t own_number) : number{own_number} {}
    void run() noexcept override {}
    const std::size_t number;
  };

  std::deque<turn> turns_;
  run_queue queue_;
};

RC_GTEST_PROP(a_run_queue, starts_a_woken_turn_after_as_many_turns_as_were_queued_before_it, ()) {
  numbered_queue queue;
  std::vector<origin> origins(2 * run_queue::in_order_max, descendant);
  for (std::size_t number = 0; number < origins.size(); ++number) queue.push(origins[number], number);
  std::size_t started = 0;
  const auto start_one = [&] {
    const std::size_t number = queue.pop();
    RC_ASSERT((origins[number] == woken) == (origins[started] == woken));
    RC_ASSERT((origins[number] != woken || number == started));
    ++started;
  };
  for (const int step : *rc::gen::container<std::vector<int>>(rc::gen::inRange(0, 4))) {
    if (step == 3) {
      start_one();
    } else {
      queue.push(static_cast<origin>(step), origins.size());
      origins.push_back(static_cast<origin>(step));
    }
  }
  while (queue.size() != 0) start_one();
  RC_ASSERT(started == origins.size());
}

TEST(a_run_queue, starts_the_children_of_running_actors_in_order_however_many_wait) {
  numbered_queue queue;
  for (std::size_t number = 0; number < 10'000; ++number) queue.push(spawned, number);
  for (std::size_t number = 0; number < 10'000; ++number) ASSERT_EQ(queue.pop(), number);
}

TEST(a_run_queue, starts_a_few_descendants_in_order) {
  numbered_queue queue;
  for (std::size_t number = 0; number < run_queue::in_order_max; ++number) queue.push(descendant, number);
  for (std::size_t number = 0; number < run_queue::in_order_max; ++number) ASSERT_EQ(queue.pop(), number);
}

TEST(a_run_queue, holds_a_small_part_of_a_tree_with_a_million_leaves) {
  struct shape {
    std::size_t children;
    std::size_t depth;
  };
  for (const auto [children, depth] : {shape{2, 20}, shape{10, 6}, shape{1000, 2}}) {
    numbered_queue queue;
    std::size_t size_max = 0;
    for (queue.push(spawned, depth); queue.size() != 0;) {
      const std::size_t levels_below = queue.pop();
      for (std::size_t i = 0; levels_below != 0 && i < children; ++i) queue.push(descendant, levels_below - 1);
      size_max = std::max(size_max, queue.size());
    }
    EXPECT_LT(size_max, 20'000U) << children << " children each";
  }
}

TEST(a_run_queue, piles_up_no_work_behind_an_endless_line_of_successors) {
  constexpr std::size_t width = 300;
  constexpr std::size_t work = 0;
  numbered_queue queue;
  queue.push(spawned, /*number=*/spawned);  // a successor's number is its depth
  for (int i = 0; i < 100'000; ++i) {
    const std::size_t number = queue.pop();
    if (number == work) continue;
    const auto below = static_cast<origin>(run_queue::depth_below(static_cast<std::uint8_t>(number)));
    for (std::size_t k = 0; k < width; ++k) queue.push(below, work);
    queue.push(below, /*number=*/below);
    ASSERT_LE(queue.size(), 2 * width * run_queue::depth_max);
  }
}

TEST(a_run_queue, passes_over_the_oldest_new_actor_a_bounded_number_of_times) {
  constexpr std::size_t newer = 2 * run_queue::in_order_max;
  numbered_queue queue;
  for (std::size_t number = 0; number <= newer; ++number) queue.push(descendant, number);
  for (std::size_t oldest = 0; oldest < 3; ++oldest) {
    for (std::size_t passed = 0; queue.pop() != oldest; ++passed) {
      ASSERT_LT(passed, run_queue::passed_over_max);
      queue.push(descendant, newer);
    }
  }
}

TEST(a_run_queue, goes_on_with_its_own_branch_after_it_has_adopted_others) {
  numbered_queue own;
  numbered_queue other;
  own.push(descendant, 1'000);
  for (std::size_t number = 0; number < 2 * run_queue::in_order_max; ++number) other.push(descendant, number);
  own.adopt(other);
  EXPECT_EQ(own.pop(), 1'000U);
  EXPECT_EQ(own.pop(), 2 * run_queue::in_order_max - 1);
  EXPECT_EQ(own.pop_oldest(), 0U);
}

TEST(a_run_queue, offers_a_thief_half_of_its_turns_up_to_a_limit) {
  for (const origin from : {woken, spawned, descendant}) {
    numbered_queue queue;
    for (std::size_t size = 1; size < 300; ++size) {
      queue.push(from, size);
      ASSERT_EQ(queue.half(), std::min<std::size_t>((size + 1) / 2, 100));
    }
  }
}

TEST(a_run_queue, does_not_lose_nearly_a_whole_tree_to_a_thief) {
  numbered_queue queue;
  for (std::uint8_t depth = 1; depth <= 6; ++depth) {
    for (int sibling = 0; sibling < 9; ++sibling) queue.push(static_cast<origin>(depth), depth);
  }
  EXPECT_EQ(queue.half(), 5U);
}

TEST(a_run_queue, gives_a_thief_the_oldest_actor_of_a_tree) {
  numbered_queue queue;
  for (std::size_t number = 0; number <= run_queue::in_order_max + 1; ++number) queue.push(descendant, number);
  EXPECT_EQ(queue.pop_oldest(), 0U);
  EXPECT_EQ(queue.pop(), run_queue::in_order_max + 1);
}

}  // namespace
}  // namespace muster::os::run_queue_tests
