#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <string>

#include "muster/base/mutex.hpp"
#include "muster/base/result.hpp"
#include "muster/base/task.hpp"
#include "muster/os/thread_group.hpp"

namespace muster::grid::node::processes {

/// Runs jobs that may block. Jobs of one *queue* run one at a time, in the order of posting. Each job also names a
/// *lane*: the resource that the job may wait for, such as a directory. At most `lane_width` jobs of one lane run at a
/// time, so a slow resource cannot occupy all threads. Jobs that hang must not block the other queues of their lane, so
/// the lane's width doubles for each second in which queues wait and no job finishes. Threads are added on demand, and
/// end when they are idle. Any thread may post.
class job_queues {
 public:
  static constexpr std::size_t lane_width = 4;
  static constexpr std::size_t threads_max = 1024;

  job_queues() = default;
  job_queues(const job_queues&) = delete;
  job_queues& operator=(const job_queues&) = delete;
  ~job_queues() { stop(); }

  /// Starts one permanent thread, so that jobs run even when the process cannot create more threads.
  [[nodiscard]] result<void> start();
  void post(const std::string& queue, std::string lane, task work);
  /// The number of the queue's jobs that wait or run.
  [[nodiscard]] std::size_t length_of(const std::string& queue);
  /// Waits for the posted jobs, and drops jobs that are posted later. A job must not call `stop`.
  void stop();

 private:
  struct job {
    std::string lane;
    task work;
  };
  /// The jobs of each queue, by the queue's name. A job stays at the front of its queue while it runs.
  using queue_map = std::map<std::string, std::list<job>>;
  struct lane_state {
    std::size_t width{lane_width};
    std::size_t admitted{0};  ///< jobs that are runnable or running
    /// The queues whose first job must wait because this lane has reached its limit of concurrent jobs.
    std::list<queue_map::iterator> waiting;
    bool is_watched{false};  ///< a thread runs `widen_while_stalled`, and needs this lane to stay
    std::condition_variable progress;
  };

  void run_jobs();
  void widen_while_stalled(const std::string& name);
  result<void> add_thread() MUSTER_REQUIRES(mutex_);
  void enter_lane(queue_map::iterator queue) MUSTER_REQUIRES(mutex_);
  void make_runnable(queue_map::iterator queue) MUSTER_REQUIRES(mutex_);
  void finish_first_job(queue_map::iterator queue) MUSTER_REQUIRES(mutex_);
  /// Waits for a runnable job. Returns false if the calling thread should exit.
  bool wait_for_job(mutex_lock& lock) MUSTER_REQUIRES(mutex_);

  checked_mutex mutex_;
  std::condition_variable wake_up_;
  queue_map queues_ MUSTER_GUARDED_BY(mutex_);
  std::map<std::string, lane_state> lanes_ MUSTER_GUARDED_BY(mutex_);
  std::deque<queue_map::iterator> runnable_ MUSTER_GUARDED_BY(mutex_);
  std::size_t thread_count_ MUSTER_GUARDED_BY(mutex_){0};
  std::size_t threads_min_ MUSTER_GUARDED_BY(mutex_){0};
  std::size_t busy_thread_count_ MUSTER_GUARDED_BY(mutex_){0};
  bool is_stopping_ MUSTER_GUARDED_BY(mutex_){false};
  os::thread_group threads_{"server-jobs"};
};

}  // namespace muster::grid::node::processes
