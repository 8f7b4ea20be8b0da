// Moves and timeouts on real threads and sockets.

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <string>
#include <vector>

#include "muster/actor/coroutine.hpp"
#include "muster/placement/entities.hpp"
#include "muster/runtime/node.hpp"
#include "tests/support/eventually.hpp"

namespace muster::accepted_work_tests {
namespace {

using namespace std::chrono_literals;

struct payment {
  static constexpr std::string_view message_name = "test.accepted_work.payment";
  using reply = void;
  std::string payee{};  ///< empty in the payee's own message
};

struct totals {
  std::atomic<int> begun{0};
  std::atomic<int> received{0};
};

struct account : actor_of<payment> {
  account(const std::string& /*key*/, entities<payment> accounts, totals* books)
      : all{std::move(accounts)}, sums{books} {}
  awaitable<void> receive(context& self, payment wanted) const {
    if (wanted.payee.empty()) co_return void(++sums->received);
    ++sums->begun;
    auto journal = self.run_blocking([] {});
    auto audit = self.sleep(50ms);
    co_await journal;
    co_await audit;
    auto credit = self.ask(all.ref(wanted.payee), payment{}, 10min);
    co_await credit;
  }
  entities<payment> all;
  totals* sums;
};

struct bank {
  bank(std::vector<std::string> seeds, totals& books)
      : host{{.seeds = std::move(seeds)}, {.log = nullptr, .shutdown_timeout = 5min}} {
    accounts.host<account>(accounts, &books);
  }
  muster::node host;
  entities<payment> accounts{
      host.system(), host.cluster(), "account", {.handover_timeout = 2min, .actors = {.coroutines_max = 10'000}}};
};

TEST(accounts_that_pay_each_other, lose_no_payment_while_a_node_joins_and_leaves) {
  constexpr int key_count = 40;
  totals books;
  bank first{{}, books};
  std::vector<std::future<result<void>>> answers;
  const auto pay_until = [&](const auto& is_done) {
    return tests::eventually(
        [&] {
          const auto number = answers.size();
          answers.push_back(first.host.system().ask(first.accounts.ref(std::to_string(number % key_count)),
                                                    payment{std::to_string(number * 7 % key_count)}, 10min));
          return is_done();
        },
        2min);
  };
  ASSERT_TRUE(pay_until([&] { return books.received > key_count; }));
  bank second{{first.host.address()}, books};
  EXPECT_TRUE(pay_until([&] { return second.accounts.local_count() > key_count / 8; }));
  second.host.system().begin_shutdown();
  EXPECT_TRUE(pay_until([&] { return second.host.system().has_stopped(); }));
  for (auto& answer : answers) EXPECT_TRUE(answer.get());
  EXPECT_EQ(books.begun, answers.size());
  EXPECT_EQ(books.received, books.begun);
}

TEST(requests_that_race_with_their_timeouts, are_handled_only_if_they_are_not_called_safe_to_repeat) {
  struct numbered {
    using reply = void;
    std::size_t number{0};
  };
  constexpr std::size_t count = 20'000;
  std::vector<std::atomic<bool>> was_handled(count);
  std::vector<std::future<result<void>>> answers;
  {
    const muster::node host{{}, {.log = nullptr}};
    const auto worker = host.spawn<numbered>("", [&](numbered wanted) { was_handled[wanted.number] = true; });
    for (std::size_t number = 0; number < count; ++number) {
      answers.push_back(host.system().ask(worker, numbered{number}, std::chrono::microseconds{number % 200}));
    }
  }
  std::size_t safe_count = 0;
  for (std::size_t number = 0; number < count; ++number) {
    const auto outcome = answers[number].get();
    if (outcome || !is_safe_to_repeat(outcome.error())) continue;
    ++safe_count;
    EXPECT_FALSE(was_handled[number]) << number;
  }
  EXPECT_GT(safe_count, 0U);
}

}  // namespace
}  // namespace muster::accepted_work_tests
