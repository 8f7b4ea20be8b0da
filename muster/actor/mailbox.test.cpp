#include "muster/actor/kernel/mailbox.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

namespace muster::actor_kernel {
namespace {

class numbered_envelope final : public envelope {
 public:
  numbered_envelope(int writer_index, int sequence_number) : writer{writer_index}, number{sequence_number} {}
  void deliver(cell&) override {}
  const int writer;
  const int number;
};

const numbered_envelope& as_numbered(const envelope& item) { return static_cast<const numbered_envelope&>(item); }

std::vector<int> numbers_of(envelope* list) {
  std::vector<int> out;
  while (list != nullptr) {
    const std::unique_ptr<envelope> first{std::exchange(list, list->next)};
    out.push_back(as_numbered(*first).number);
  }
  return out;
}

TEST(mailbox, returns_envelopes_in_arrival_order) {
  mailbox box;
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(box.push(*new numbered_envelope{/*writer_index=*/0, i}), mailbox::push_result::queued);
  }
  EXPECT_EQ(numbers_of(box.take()), (std::vector{0, 1, 2, 3, 4}));
  EXPECT_EQ(box.take(), nullptr);
}

TEST(mailbox, wakes_only_an_idle_reader) {
  mailbox box;
  ASSERT_TRUE(box.try_go_idle());
  EXPECT_EQ(box.push(*new numbered_envelope{/*writer_index=*/0, 1}), mailbox::push_result::wake);
  EXPECT_EQ(box.push(*new numbered_envelope{/*writer_index=*/0, 2}), mailbox::push_result::queued);
  EXPECT_FALSE(box.try_go_idle()) << "envelopes are queued";
  EXPECT_EQ(numbers_of(box.take()), (std::vector{1, 2}));
  EXPECT_TRUE(box.try_go_idle());
}

TEST(mailbox, close_returns_the_queued_envelopes_once_and_refuses_later_pushes) {
  mailbox box;
  ASSERT_EQ(box.push(*new numbered_envelope{/*writer_index=*/0, 1}), mailbox::push_result::queued);
  const auto closed = box.close();
  EXPECT_FALSE(closed.reader_was_idle);
  EXPECT_EQ(numbers_of(closed.waiting), (std::vector{1}));
  EXPECT_EQ(box.close().waiting, nullptr);
  numbered_envelope late{/*writer_index=*/0, 2};
  EXPECT_EQ(box.push(late), mailbox::push_result::closed);
  EXPECT_EQ(box.take(), nullptr);
  EXPECT_FALSE(box.try_go_idle());
  EXPECT_TRUE(box.closed());
}

TEST(mailbox, close_reports_an_idle_reader) {
  mailbox box;
  ASSERT_TRUE(box.try_go_idle());
  EXPECT_TRUE(box.close().reader_was_idle);
}

TEST(mailbox, deletes_unread_envelopes) {
  mailbox box;
  ASSERT_EQ(box.push(*new numbered_envelope{/*writer_index=*/0, 1}), mailbox::push_result::queued);
  // The leak sanitizer reports the envelope if the mailbox does not delete it.
}

TEST(mailbox, keeps_each_writers_order_and_loses_nothing_under_contention) {
  constexpr int writers = 4;
  constexpr int pushes_per_writer = 20'000;
  mailbox box;
  std::atomic<int> wakes{0};
  std::vector<int> next_numbers(writers, 0);
  int received = 0;
  {
    std::vector<std::jthread> threads;
    for (int writer = 0; writer < writers; ++writer) {
      threads.emplace_back([&, writer] {
        for (int i = 0; i < pushes_per_writer; ++i) {
          if (box.push(*new numbered_envelope{writer, i}) == mailbox::push_result::wake) wakes.fetch_add(1);
        }
      });
    }
    int idle_count = 0;
    while (received < writers * pushes_per_writer) {
      envelope* list = box.take();
      if (list == nullptr) {
        if (!box.try_go_idle()) continue;
        ++idle_count;
        // Wait for the one `push` that finds the reader idle and returns `wake`.
        while (wakes.load() < idle_count) std::this_thread::yield();
        continue;
      }
      while (list != nullptr) {
        const std::unique_ptr<envelope> first{std::exchange(list, list->next)};
        const auto& item = as_numbered(*first);
        ASSERT_EQ(item.number, next_numbers[static_cast<std::size_t>(item.writer)]++);
        ++received;
      }
    }
  }
  EXPECT_EQ(received, writers * pushes_per_writer);
}

RC_GTEST_PROP(mailbox, is_a_fifo_queue_for_any_sequence_of_operations, (const std::vector<bool>& pushes)) {
  mailbox box;
  bool is_idle = false;
  int push_count = 0;
  std::vector<int> received;
  for (const bool is_push : pushes) {
    if (is_push) {
      const auto outcome = box.push(*new numbered_envelope{/*writer_index=*/0, push_count++});
      RC_ASSERT(outcome == (is_idle ? mailbox::push_result::wake : mailbox::push_result::queued));
      is_idle = false;
    } else if (!is_idle) {
      const auto batch = numbers_of(box.take());
      received.insert(received.end(), batch.begin(), batch.end());
      is_idle = box.try_go_idle();
      RC_ASSERT(is_idle);
    }
  }
  // An idle reader has already taken all envelopes.
  const auto rest = is_idle ? std::vector<int>{} : numbers_of(box.take());
  received.insert(received.end(), rest.begin(), rest.end());
  RC_ASSERT(received.size() == static_cast<std::size_t>(push_count));
  RC_ASSERT(std::is_sorted(received.begin(), received.end()));
}

}  // namespace
}  // namespace muster::actor_kernel
