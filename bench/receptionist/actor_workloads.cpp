#include "bench/receptionist/actor_workloads.hpp"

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
constexpr std::uint64_t round_trips = 100'000;

double seconds_since(steady::time_point start_time) {
  return std::chrono::duration<double>(steady::now() - start_time).count();
}

actor_system make_system(std::size_t threads) {
  return {"bench", {.runs_on = os::actor_pool::make({.threads = threads}).value()}};
}

// --- one sender, one receiver ---

double tell_from_outside(std::size_t threads) {
  auto system = make_system(threads);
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

double tell_from_an_actor(std::size_t threads) {
  auto system = make_system(threads);
  std::promise<void> done;
  const auto sink = system.spawn<number>("sink", [&done](number message) {
    if (message.value == messages_per_run) done.set_value();
  });
  const auto source = system.spawn<number>("source", [sink](number count) {
    for (std::uint64_t i = 1; i <= count.value; ++i) {
      sink.tell(number{i});
    }
  });
  const auto start_time = steady::now();
  source.tell(number{messages_per_run});
  done.get_future().wait();
  return messages_per_run / seconds_since(start_time);
}

double post_from_a_strand(std::size_t threads) {
  boost::asio::thread_pool pool{threads};
  auto to = boost::asio::make_strand(pool.get_executor());
  auto from = boost::asio::make_strand(pool.get_executor());
  std::promise<void> done;
  const auto start_time = steady::now();
  boost::asio::post(from, [&] {
    for (std::uint64_t i = 1; i <= messages_per_run; ++i) {
      boost::asio::post(to, [&done, i] {
        if (i == messages_per_run) done.set_value();
      });
    }
  });
  done.get_future().wait();
  const double rate = messages_per_run / seconds_since(start_time);
  pool.join();
  return rate;
}

// --- round trips ---

struct ball {
  std::uint64_t remaining{0};
  actor_ref<ball> reply_to;
};

double ping_pong_of_actors(std::size_t threads) {
  auto system = make_system(threads);
  std::promise<void> done;
  const auto player = [&done](actor_context<ball>& self, const ball& message) {
    if (message.remaining == 0) return done.set_value();
    message.reply_to.tell(ball{message.remaining - 1, self.self()});
  };
  const auto ping = system.spawn<ball>("ping", player);
  const auto pong = system.spawn<ball>("pong", player);
  const auto start_time = steady::now();
  ping.tell(ball{2 * round_trips, pong});
  done.get_future().wait();
  return round_trips / seconds_since(start_time);
}

double ping_pong_of_strands(std::size_t threads) {
  boost::asio::thread_pool pool{threads};
  using strand = boost::asio::strand<boost::asio::thread_pool::executor_type>;
  strand ping = boost::asio::make_strand(pool.get_executor());
  strand pong = boost::asio::make_strand(pool.get_executor());
  std::promise<void> done;
  struct player {
    strand* own_strand;
    strand* peer_strand;
    std::promise<void>* done;
    std::uint64_t remaining;
    void operator()() const {
      if (remaining == 0) return done->set_value();
      boost::asio::post(*peer_strand, player{peer_strand, own_strand, done, remaining - 1});
    }
  };
  const auto start_time = steady::now();
  boost::asio::post(ping, player{&ping, &pong, &done, 2 * round_trips});
  done.get_future().wait();
  const double rate = round_trips / seconds_since(start_time);
  pool.join();
  return rate;
}

}  // namespace

const std::vector<actor_workload>& all_actor_workloads() {
  static const std::vector<actor_workload> workloads{
      {"tell, from outside the actor system to an actor", "messages/s", tell_from_outside, post_from_outside},
      {"tell, from one actor to another", "messages/s", tell_from_an_actor, post_from_a_strand},
      {"ping-pong between two actors", "round trips/s", ping_pong_of_actors, ping_pong_of_strands},
  };
  return workloads;
}

}  // namespace muster::bench
