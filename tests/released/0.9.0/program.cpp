// A program written against release 0.9.0. It uses the names that this release added to the manual. It links
// muster::actors. Never edit it: if it fails, the library has broken its promise.

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <future>
#include <iostream>
#include <map>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "muster/muster.hpp"

using namespace std::chrono_literals;

static_assert(MUSTER_AWAITS_TEMPORARIES == 0 || MUSTER_AWAITS_TEMPORARIES == 1);

struct quote {
  static constexpr std::string_view message_name = "shop.quote";
  using reply = int;
  std::string article;
};

namespace {

constexpr auto patience = 60s;
const muster::cluster_key<quote> prices{"prices"};

void expect(bool holds, int line = __builtin_LINE()) {
  if (holds) return;
  std::cerr << "line " << line << " does not hold\n";
  std::abort();
}

template <typename Condition>
void wait_until(Condition holds, int line = __builtin_LINE()) {
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (!holds()) {
    expect(std::chrono::steady_clock::now() < deadline, line);
    std::this_thread::sleep_for(10ms);  // tidy: allow, because it polls a condition
  }
}

void offer_prices(const muster::node& node) {
  node.offer(prices, [](const quote& wanted) -> muster::result<int> {
    if (wanted.article != "tea") return muster::fail(muster::errc::not_found, "there is no {}", wanted.article);
    return 3;
  });
}

struct order {
  using reply = int;
  std::string article;
  int count{0};
};

/// Awaits in two statements, as the manual says for g++ 12.
class checkout : public muster::actor_of<order> {
 public:
  muster::awaitable<int> receive(context& self, order wanted) {
    auto answer = self.ask(self.service(prices), quote{wanted.article}, self.time_left());
    co_await answer;
    if (!answer) co_return muster::fail(answer.error());

    std::map<std::string, muster::awaitable<int>> asks;
    asks.emplace("again", self.ask(self.service(prices), quote{wanted.article}, patience));
    auto& work = asks.at("again");
    co_await work;
    expect(*work == *answer);

#if MUSTER_AWAITS_TEMPORARIES
    const muster::result<int> price = co_await self.ask(self.service(prices), quote{wanted.article}, patience);
    expect(price && *price == *answer);
#endif
    co_return *answer* wanted.count;
  }
};

void use_awaited_asks() {
  const muster::node node;
  offer_prices(node);
  const auto till = node.spawn<checkout>("till");
  expect(node.system().ask(till, order{"tea", 2}, patience).get().value() == 6);
  const auto unknown = node.system().ask(till, order{"gold", 2}, patience).get();
  expect(!unknown && unknown.error().code == muster::errc::not_found);
}

struct go {};

class buyer : public muster::actor_of<go> {
 public:
  explicit buyer(std::atomic<int>* total) : total_{total} {}

  void receive(context& self, go) {
    self.ask(self.service(prices), quote{"tea"}, patience, [this](muster::result<int> price) { *total_ += *price; });
  }

 private:
  std::atomic<int>* total_;
};

void use_asks_with_callbacks() {
  std::atomic<int> total{0};
  const muster::node node;
  offer_prices(node);
  node.spawn<buyer>("buyer", &total).tell(go{});
  node.service(prices).ask(quote{"tea"}, patience, [&total](muster::result<int> price) { total += *price; });
  wait_until([&] { return total == 6; });
}

struct query {
  using reply = std::string;
  std::string key;
};

/// Gets its rows from a library that calls back on a thread of its own.
class database : public muster::actor_of<query> {
 public:
  muster::awaitable<std::string> receive(context& self, query wanted) {
    muster::promise<std::string> found{self};
    auto answer = found.get_awaitable();
    library_ = std::jthread{[found = std::move(found), key = wanted.key]() mutable {
      if (key == "tea") found.set_value("green");
      if (key == "gold") found.set_error({muster::errc::not_found, "there is no such row"});
    }};
    co_await answer;
    if (!answer) co_return muster::fail(answer.error());
    co_return *answer;
  }

 private:
  std::jthread library_;
};

struct next_price {
  using reply = int;
};

struct price_changed {
  int cents{0};
};

class ticker : public muster::actor_of<next_price, price_changed> {
 public:
  muster::awaitable<int> receive(context& self, next_price) { return waiting_.emplace_back(self).get_awaitable(); }
  void receive(price_changed news) {
    for (auto& each : std::exchange(waiting_, {})) each.set_value(news.cents);
  }

 private:
  std::vector<muster::promise<int>> waiting_;
};

void use_promises() {
  const muster::node node;
  const auto rows = node.spawn<database>("rows");
  const auto row_of = [&](const char* key) { return node.system().ask(rows, query{key}, patience).get(); };
  expect(row_of("tea").value() == "green");
  expect(row_of("gold").error().code == muster::errc::not_found);
  expect(row_of("forgotten").error().code == muster::errc::unavailable);

  const auto news = node.spawn<ticker>("ticker");
  auto first = node.system().ask(news, next_price{}, patience);
  auto second = node.system().ask(news, next_price{}, patience);
  news.tell(price_changed{4});
  expect(first.get().value() == 4 && second.get().value() == 4);
}

std::atomic<bool> has_search_begun{false};
std::atomic<bool> is_search_cancelled{false};

int search(const std::string& text, std::stop_token stop) {
  const std::stop_callback on_stop{stop, [] { is_search_cancelled = true; }};
  has_search_begun = true;
  wait_until([&] { return stop.stop_requested() && is_search_cancelled; });
  return static_cast<int>(text.size());
}

class searcher : public muster::actor_of<go> {
 public:
  muster::awaitable<void> receive(context& self, go) {
    auto rows = self.run_blocking([](std::string text, std::stop_token stop) { return search(text, stop); },
                                  std::string{"tea"}, self.get_stop_token());
    co_await rows;
  }
};

void use_stop_tokens() {
  const muster::node node;
  const auto busy = node.spawn<searcher>("searcher");
  busy.tell(go{});
  wait_until([] { return has_search_begun.load(); });
  expect(!is_search_cancelled);
  node.system().stop(busy);
  wait_until([] { return is_search_cancelled.load(); });
}

class fragile : public muster::actor_of<go, next_price> {
 public:
  void receive(go) { throw std::runtime_error{"the database is down"}; }
  int receive(next_price) { return 3; }
};

void use_exponential_backoff() {
  const muster::node node{{}, {.log = nullptr}};
  const auto ref = node.system().spawn<fragile>(muster::spawn_options{
      .name = "fragile",
      .on_failure = {.on_failure = muster::supervision::action::restart, .backoff = 20ms, .backoff_max = 30s}});
  const auto start = std::chrono::steady_clock::now();
  for (int failures = 0; failures < 3; ++failures) ref.tell(go{});
  expect(node.system().ask(ref, next_price{}, patience).get().value() == 3);
  expect(std::chrono::steady_clock::now() - start >= 20ms + 40ms + 80ms);
}

volatile std::sig_atomic_t has_own_handler_run{0};

void use_steps_before_leaving() {
  std::signal(SIGTERM, [](int) { has_own_handler_run = 1; });
  muster::node node{{.properties = {{"Muster.Log.Level", "error"}}}, {.handles_signals = false}};
  offer_prices(node);
  std::string steps;
  node.before_leaving([&] { steps += "first"; });
  node.before_leaving([&] {
    expect(node.service(prices).ask(quote{"tea"}, patience).get().value() == 3);
    steps += "second, ";
  });
  const std::jthread stopper{[&] {
    std::raise(SIGTERM);
    node.stop();
  }};
  expect(node.run() == 0);
  expect(has_own_handler_run == 1 && steps == "second, first");
}

}  // namespace

int main() {
  use_awaited_asks();
  use_asks_with_callbacks();
  use_promises();
  use_stop_tokens();
  use_exponential_backoff();
  use_steps_before_leaving();
  std::cout << "done\n";
}
