#include "bench/receptionist/outside_sender.hpp"

#include <chrono>
#include <cstdint>
#include <future>

#include <boost/asio/post.hpp>
#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>

#include "muster/actor/actor_system.hpp"
#include "muster/os/actor_pool.hpp"

namespace muster::bench {

namespace {

using steady = std::chrono::steady_clock;

struct number {
  std::uint64_t value{0};
};

constexpr std::uint64_t messages_per_run = 500'000;

double seconds_since(steady::time_point start_time) {
  return std::chrono::duration<double>(steady::now() - start_time).count();
}

}  // namespace

double tell_from_outside(std::size_t threads) {
  actor_system system{"bench", {.runs_on = os::actor_pool::make({.threads = threads}).value()}};
  std::promise<void> done;
  const auto sink = system.spawn<number>("sink", [&done](number message) {
    if (message.value == messages_per_run) done.set_value();
  });
  const auto start_time = steady::now();
  for (std::uint64_t i = 1; i <= messages_per_run; ++i) {
    sink.tell(number{i});
  }
  done.get_future().wait();
  return messages_per_run / seconds_since(start_time);
}

double post_from_outside(std::size_t threads) {
  boost::asio::thread_pool pool{threads};
  auto strand = boost::asio::make_strand(pool.get_executor());
  std::promise<void> done;
  const auto start_time = steady::now();
  for (std::uint64_t i = 1; i <= messages_per_run; ++i) {
    boost::asio::post(strand, [&done, i] {
      if (i == messages_per_run) done.set_value();
    });
  }
  done.get_future().wait();
  const double rate = messages_per_run / seconds_since(start_time);
  pool.join();
  return rate;
}

}  // namespace muster::bench
