#include "muster/grid/node/processes/job_queues.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::grid::node::processes {

result<void> job_queues::start() {
  const mutex_guard lock{mutex_};
  threads_min_ = 1;
  return add_thread();
}

void job_queues::post(const std::string& queue, std::string lane, task work) {
  const mutex_guard lock{mutex_};
  if (is_stopping_) return;
  const auto [it, was_empty] = queues_.try_emplace(queue);
  it->second.push_back({std::move(lane), std::move(work)});
  if (was_empty) enter_lane(it);
}

std::size_t job_queues::length_of(const std::string& queue) {
  const mutex_guard lock{mutex_};
  return queues_.contains(queue) ? queues_.at(queue).size() : 0;
}

void job_queues::stop() {
  {
    const mutex_guard lock{mutex_};
    is_stopping_ = true;
  }
  wake_up_.notify_all();
  threads_.join();
}

result<void> job_queues::add_thread() {
  return threads_.start([this] { run_jobs(); }).transform([this] MUSTER_REQUIRES(mutex_) { ++thread_count_; });
}

void job_queues::enter_lane(queue_map::iterator queue) {
  const std::string& name = queue->second.front().lane;
  lane_state& lane = lanes_[name];
  if (lane.admitted == lane.width) {
    lane.waiting.push_back(queue);
    if (!lane.is_watched) lane.is_watched = threads_.start([this, name] { widen_while_stalled(name); }).has_value();
    return;
  }
  ++lane.admitted;
  make_runnable(queue);
}

void job_queues::widen_while_stalled(const std::string& name) {
  mutex_lock lock{mutex_};
  lane_state& lane = lanes_.at(name);
  while (!lane.waiting.empty()) {
    if (lane.progress.wait_for(lock, std::chrono::seconds{1}) == std::cv_status::no_timeout) continue;
    lane.width = std::min(2 * lane.width, threads_max);
    for (const auto queue : std::exchange(lane.waiting, {})) enter_lane(queue);
  }
  lane.is_watched = false;
  if (lane.admitted == 0) lanes_.erase(name);
}

void job_queues::make_runnable(queue_map::iterator queue) {
  runnable_.push_back(queue);
  // If no thread can be added, the job waits until a busy thread is free.
  if (runnable_.size() > thread_count_ - busy_thread_count_ && thread_count_ < threads_max) (void)add_thread();
  wake_up_.notify_one();
}

void job_queues::finish_first_job(queue_map::iterator queue) {
  const auto lane = lanes_.find(queue->second.front().lane);
  if (auto& waiting = lane->second.waiting; !waiting.empty()) {
    make_runnable(waiting.front());
    waiting.pop_front();
    lane->second.progress.notify_one();
  } else if (--lane->second.admitted == 0 && !lane->second.is_watched) {
    lanes_.erase(lane);
  }
  queue->second.pop_front();
  if (queue->second.empty()) {
    queues_.erase(queue);
  } else {
    enter_lane(queue);
  }
}

bool job_queues::wait_for_job(mutex_lock& lock) {
  constexpr std::chrono::milliseconds idle_max{500};
  const auto is_needed = [&] MUSTER_REQUIRES(mutex_) { return !runnable_.empty() || is_stopping_; };
  if (!wake_up_.wait_for(lock, idle_max, is_needed) && thread_count_ == threads_min_) wake_up_.wait(lock, is_needed);
  return !runnable_.empty();
}

void job_queues::run_jobs() {
  mutex_lock lock{mutex_};
  while (wait_for_job(lock)) {
    const auto queue = runnable_.front();
    runnable_.pop_front();
    task work = std::move(queue->second.front().work);
    ++busy_thread_count_;
    lock.unlock();
    work();
    work.reset();
    lock.lock();
    --busy_thread_count_;
    finish_first_job(queue);
  }
  --thread_count_;
}

}  // namespace muster::grid::node::processes
