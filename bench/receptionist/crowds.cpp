#include "bench/receptionist/crowds.hpp"

#include <algorithm>
#include <chrono>
#include <deque>
#include <future>
#include <stdexcept>
#include <utility>
#include <vector>

#include "bench/receptionist/await_actor.hpp"
#include "bench/receptionist/countdown.hpp"
#include "bench/receptionist/followed_keys.hpp"
#include "muster/base/prng.hpp"

namespace muster::bench {
namespace {

constexpr std::string_view holder_key = "holder";
constexpr std::chrono::seconds hold_timeout{50};
/// After this many requests, a workload waits for the holder, so that no queue between two nodes overflows.
constexpr std::size_t hold_batch_size = 1'000;

void await_answer(std::future<result<work>> answer) {
  if (const auto outcome = answer.get(); !outcome) throw std::runtime_error{outcome.error().message};
}

class crowd_watcher final : public actor<countdown> {
 public:
  crowd_watcher(any_ref target, countdown notified) : target_{std::move(target)}, notified_{std::move(notified)} {}
  void receive(context& self, countdown watching) override {
    self.watch(target_);
    watching.count();
  }
  void on_terminated(context&, const terminated&) override { notified_.count(); }

 private:
  any_ref target_;
  countdown notified_;
};

class crowd_parent final : public actor<std::size_t> {
 public:
  explicit crowd_parent(countdown stopped) : stopped_{std::move(stopped)} {}
  void receive(context& self, std::size_t children) override {
    for (std::size_t i = 0; i < children; ++i) (void)self.spawn<work>("", [](const work&) {});
    self.stop();
  }
  void on_stop(context&) override { stopped_.count(); }

 private:
  countdown stopped_;
};

}  // namespace

actor_ref<hold_request> spawn_holder(actor_system& system) {
  return system.spawn<hold_request>("", [held = std::deque<actor_ref<work>>{}](const hold_request& request) mutable {
    for (std::uint64_t i = 0; i < request.release_count && !held.empty(); ++i) {
      held.front().tell(work{});
      held.pop_front();
    }
    request.should_hold ? held.push_back(request.reply_to) : request.reply_to.tell(work{});
  });
}

void register_holder(muster_node& node) {
  node.services().tell(receptionist::register_{service_key<hold_request>{holder_key}, spawn_holder(node.system())});
}

actor_ref<hold_request> await_holder(muster_node& node) {
  return await_actor(node, service_key<hold_request>{holder_key});
}

std::int64_t time_open_asks(actor_system& system, const actor_ref<hold_request>& holder, std::size_t count) {
  std::vector<std::future<result<work>>> answers;
  answers.reserve(count);
  const auto start_ns = now_ns();
  while (answers.size() < count) {
    answers.push_back(system.ask(holder, hold_request{.should_hold = true}, hold_timeout));
    if (answers.size() % hold_batch_size == 0) await_answer(system.ask(holder, hold_request{}, hold_timeout));
  }
  for (std::size_t released = 0; released < count; released += hold_batch_size) {
    await_answer(system.ask(holder, hold_request{.release_count = hold_batch_size}, hold_timeout));
  }
  for (auto& answer : answers) await_answer(std::move(answer));
  return now_ns() - start_ns;
}

std::int64_t time_watchers(actor_system& system, const actor_ref<hold_request>& holder, std::size_t count) {
  const countdown notified{count};
  std::vector<actor_ref<countdown>> watchers;
  watchers.reserve(count);
  while (watchers.size() < count) watchers.push_back(system.spawn<crowd_watcher>("", holder, notified));
  const auto start_ns = now_ns();
  for (std::size_t first = 0; first < count; first += hold_batch_size) {
    const std::size_t batch_size = std::min(hold_batch_size, count - first);
    const countdown watching{batch_size};
    for (std::size_t i = 0; i < batch_size; ++i) watchers[first + i].tell(watching);
    watching.wait();
    await_answer(system.ask(holder, hold_request{}, hold_timeout));
  }
  system.stop(holder);
  notified.wait();
  return now_ns() - start_ns;
}

std::int64_t time_children(actor_system& system, std::size_t count) {
  const countdown stopped;
  const auto start_ns = now_ns();
  system.spawn<crowd_parent>("", stopped).tell(count);
  stopped.wait();
  return now_ns() - start_ns;
}

std::int64_t time_timers(actor_system& system, std::size_t count) {
  const countdown cancelled;
  const auto owner = system.spawn<work>("", [count, cancelled](actor_context<work>& self, const work&) {
    prng random{1};
    std::vector<timer_id> timers;
    timers.reserve(count);
    while (timers.size() < count) {
      timers.push_back(self.after(std::chrono::hours{1} + std::chrono::milliseconds{random.below(1'000'000)}, work{}));
    }
    for (const timer_id timer : timers) (void)self.cancel(timer);
    cancelled.count();
  });
  const auto start_ns = now_ns();
  owner.tell(work{});
  cancelled.wait();
  return now_ns() - start_ns;
}

}  // namespace muster::bench
