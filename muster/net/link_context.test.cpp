#include "muster/net/link_context.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string_view>
#include <thread>
#include <utility>

namespace muster::net {
namespace {

constexpr std::chrono::seconds gate_timeout{30};

/// Counts calls, and runs a function inside `handle_frame`.
struct counting_receiver final : cluster::transport_receiver {
  explicit counting_receiver(std::function<void()> callback) : on_frame{std::move(callback)} {}
  void handle_frame(bytes, std::string_view) override {
    ++frames;
    on_frame();
  }
  void handle_connection_lost(std::string_view) override { ++losses; }
  void handle_connection_refused(std::string_view) override {}

  const std::function<void()> on_frame;
  int frames{0};
  int losses{0};
};

TEST(receiver_gate, waits_for_running_calls_when_it_closes) {
  receiver_gate gate;
  std::promise<void> call_started;
  std::promise<void> may_return;
  const auto receiver = std::make_shared<counting_receiver>([&] {
    call_started.set_value();
    may_return.get_future().wait();
  });
  gate.open(receiver);
  std::jthread caller{[&] { gate.handle_frame({}, {}); }};
  ASSERT_EQ(call_started.get_future().wait_for(gate_timeout), std::future_status::ready);
  auto closed = std::async(std::launch::async, [&] { gate.close(); });
  EXPECT_EQ(closed.wait_for(std::chrono::milliseconds{20}), std::future_status::timeout);
  may_return.set_value();
  EXPECT_EQ(closed.wait_for(gate_timeout), std::future_status::ready);
  gate.handle_frame({}, {});
  EXPECT_EQ(receiver->frames, 1);
}

TEST(receiver_gate, allows_nested_calls_and_does_not_block_them_while_closing) {
  receiver_gate gate;
  const counting_receiver* receiver_ptr = nullptr;
  std::future<void> closed;
  const auto receiver = std::make_shared<counting_receiver>([&] {
    gate.handle_connection_lost("first");
    closed = std::async(std::launch::async, [&] { gate.close(); });
    // Repeats a nested call until the gate drops it, which shows that `close` has begun.
    while (closed.wait_for(std::chrono::seconds{0}) != std::future_status::ready) {
      const int before = receiver_ptr->losses;
      gate.handle_connection_lost("again");
      if (receiver_ptr->losses == before) return;
    }
  });
  receiver_ptr = receiver.get();
  gate.open(receiver);
  gate.handle_frame({}, {});
  ASSERT_EQ(closed.wait_for(gate_timeout), std::future_status::ready);
  EXPECT_GE(receiver->losses, 1);
}

}  // namespace
}  // namespace muster::net
