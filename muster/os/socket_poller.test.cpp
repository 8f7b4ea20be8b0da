#include "muster/os/socket_poller.hpp"

#include <gtest/gtest.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <deque>
#include <string_view>
#include <utility>
#include <vector>

#include "muster/os/actor_pool.test.hpp"
#include "tests/support/eventually.hpp"

namespace muster::os {
namespace {

/// A pool with one thread for user turns and one for system turns. `pool.reset()` waits for the test's turns.
struct polling_pool : ::testing::Test {
  void send_input() const { ASSERT_EQ(::eventfd_write(source.get(), 1), 0); }
  [[nodiscard]] bool notices_input() {
    EXPECT_TRUE(poller->when_readable(source.get(), [this] { was_noticed = true; }));
    send_input();
    return tests::eventually([&] { return was_noticed.load(); });
  }

  const file_descriptor source{::eventfd(0, EFD_CLOEXEC)};
  std::atomic<bool> was_noticed{false};
  std::shared_ptr<actor_pool> pool = pool_of(1);
  const std::shared_ptr<socket_poller> poller = pool->poller().value();
};

TEST_F(polling_pool, runs_the_receiver_on_the_reading_thread_and_keeps_reading_while_it_blocks) {
  std::atomic<pid_t> reading_thread{0};
  std::atomic<pid_t> receiving_thread{0};
  std::atomic<bool> is_released{false};
  function_turn receiver{/*is_brief=*/false, [&] {
                           receiving_thread = gettid();
                           is_released.wait(false);
                         }};
  ASSERT_TRUE(poller->when_readable(source.get(), [&] {
    reading_thread = gettid();
    pool->execute(receiver);
  }));
  send_input();
  EXPECT_TRUE(tests::eventually([&] { return receiving_thread != 0; }));
  EXPECT_EQ(receiving_thread, reading_thread);
  EXPECT_TRUE(notices_input());
  is_released = true;
  is_released.notify_all();
  pool.reset();
}

TEST_F(polling_pool, reads_although_no_thread_is_ever_idle) {
  struct endless_turn final : runnable {
    explicit endless_turn(actor_pool& runs_on) : runnable{turn_kind::system}, executor{runs_on} {}
    void run() noexcept override {
      ++count;
      if (!should_end) executor.execute(*this);
    }
    actor_pool& executor;
    std::atomic<int> count{0};
    std::atomic<bool> should_end{false};
  };
  std::deque<endless_turn> turns;
  for (int i = 0; i < 4; ++i) pool->execute(turns.emplace_back(*pool));
  EXPECT_TRUE(tests::eventually([&] { return turns.back().count > 10'000; }));
  EXPECT_TRUE(notices_input());
  for (auto& turn : turns) turn.should_end = true;
  pool.reset();
}

TEST_F(polling_pool, reads_while_its_worker_is_busy_and_another_thread_keeps_spawning) {
  actor_system system{"pool", {.runs_on = pool}};
  system.spawn<int>("busy", [this](auto& self, int) { was_noticed ? self.stop() : self.self().tell(0); }).tell(0);
  const auto spawn_some = [&] {
    for (int i = 0; i < 100; ++i) system.spawn<int>("", [](auto& self, int) { self.stop(); }).tell(0);
  };
  ASSERT_TRUE(poller->when_readable(source.get(), [this] { was_noticed = true; }));
  for (int round = 0; round < 10'000 && !was_noticed; ++round) {
    if (round == 100) send_input();
    spawn_some();
  }
  EXPECT_TRUE(was_noticed.exchange(true));
}

TEST_F(polling_pool, wakes_a_thread_for_each_turn) {
  actor_system system{"pool", {.runs_on = pool}};
  const auto echo = system.spawn<request>("echo", [](const request& query) { query.reply_to.tell(1); });
  const auto make_request = [](const actor_ref<int>& reply_to) { return request{.reply_to = reply_to}; };
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(system.ask<int>(echo, make_request, test_timeout).get());
}

TEST_F(polling_pool, releases_the_callback_of_a_forgotten_socket) {
  const auto owned = std::make_shared<int>();
  ASSERT_TRUE(poller->when_readable(source.get(), [owned] {}));
  poller->forget(source.get());
  EXPECT_EQ(owned.use_count(), 1);
  EXPECT_TRUE(notices_input());
}

/// A poller without a pool, and a socket that its callback has drained.
struct drained_socket : ::testing::Test {
  drained_socket() {
    std::array<int, 2> ends{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
    own = file_descriptor{ends[0]};
    peer = file_descriptor{ends[1]};
    await_input();
    send("a");
    run_callbacks();
    EXPECT_EQ(std::exchange(reads, {}), std::vector<ssize_t>{1});
  }
  void send(std::string_view text) const { EXPECT_GT(::write(peer.get(), text.data(), text.size()), 0); }
  void await_input(bool is_drained = true) {
    const auto read_once = [this] {
      std::array<char, 4> buffer{};
      reads.push_back(::read(own.get(), buffer.data(), buffer.size()));
    };
    EXPECT_TRUE(poller->when_readable(own.get(), read_once, is_drained));
  }
  void run_callbacks() const {
    for (auto events = poller->wait(duration{0}); !events.turns.empty();) events.turns.pop().run();
  }

  const std::shared_ptr<socket_poller> poller = socket_poller::make().value();
  file_descriptor own;
  file_descriptor peer;
  std::vector<ssize_t> reads;
};

TEST_F(drained_socket, reports_new_input_and_nothing_else) {
  await_input();
  run_callbacks();
  EXPECT_TRUE(reads.empty());
  send("bc");
  run_callbacks();
  EXPECT_EQ(reads, std::vector<ssize_t>{2});
}

TEST_F(drained_socket, reports_input_that_arrived_while_no_callback_waited) {
  send("bc");
  run_callbacks();
  await_input();
  run_callbacks();
  EXPECT_EQ(reads, std::vector<ssize_t>{2});
}

TEST_F(drained_socket, reports_input_that_a_callback_has_left_unread) {
  await_input();
  send("bcdef");
  run_callbacks();
  await_input(/*is_drained=*/false);
  run_callbacks();
  await_input();
  send("gh");
  run_callbacks();
  EXPECT_EQ(reads, (std::vector<ssize_t>{4, 1, 2}));
}

TEST_F(drained_socket, reports_a_close_that_came_together_with_the_last_input) {
  await_input();
  send("bc");
  ASSERT_EQ(::shutdown(peer.get(), SHUT_WR), 0);
  run_callbacks();
  await_input();
  run_callbacks();
  EXPECT_EQ(reads, (std::vector<ssize_t>{2, 0}));
}

}  // namespace
}  // namespace muster::os
