// workers: any number of nodes offer workers under one key. A boss spreads jobs over them, and gives the jobs of a lost
// worker to the others.
//
//   example-workers work --name anna                          start any number of these; Ctrl-C stops one
//   example-workers boss WORKERS JOBS --name bert --seed ...  waits for WORKERS workers, runs JOBS jobs, exits
#include "examples/print_line.hpp"
#include "muster/muster.hpp"

namespace {

using namespace std::chrono_literals;

struct square {
  std::int64_t value{0};
  std::string node_name;  // the worker's node
};

struct job {
  static constexpr std::string_view message_name = "example.job";
  using reply = square;
  std::int64_t number{0};
};

const muster::cluster_key<job> worker_key{"workers"};

class boss : public muster::actor_of<muster::listing<job>> {
 public:
  boss(const muster::node* node, std::size_t workers_min, std::int64_t job_count)
      : node_{*node}, workers_min_{workers_min}, job_count_{job_count} {}

  // The receptionist sends a listing of the workers now, and whenever they change.
  void on_start(context& self) override {
    node_.receptionist().tell(muster::receptionist::subscribe{worker_key, self.self()});
  }

  void receive(context& self, const muster::listing<job>& workers) {
    if (jobs_started_ != 0) return;
    print_line("{} of {} workers are available", workers.refs.size(), workers_min_);
    // Only so many jobs are under way. Otherwise queued jobs would time out, be sent again and delay still more jobs.
    for (int lane = 0; lane < 64 && workers.refs.size() >= workers_min_; ++lane) run_jobs(self);
  }

 private:
  void run_jobs(context& self) {
    while (jobs_started_ < job_count_) {
      co_await run_job(self, ++jobs_started_);
      if (++jobs_done_ < job_count_) continue;
      print_line("all jobs are done, by {} workers", worker_names_.size());
      node_.stop();
    }
  }

  // A job may run twice, if its worker fails just before answering. Squaring twice does no harm.
  muster::awaitable<void> run_job(context& self, std::int64_t number) {
    while (true) {
      const auto answer = co_await self.ask(node_.service(worker_key), job{number}, 1s);
      if (answer) {
        print_line("job {}: {} by {}", number, answer->value, answer->node_name);
        worker_names_.insert(answer->node_name);
        co_return;
      }
      print_line("retrying job {}: {}", number, answer.error().message);
    }
  }

  const muster::node& node_;
  const std::size_t workers_min_;
  const std::int64_t job_count_;
  std::int64_t jobs_started_{0};
  std::int64_t jobs_done_{0};
  std::set<std::string> worker_names_;
};

}  // namespace

int main(int argc, char** argv) {
  muster::node node{argc, argv, {.holds_readiness = true}};
  if (const auto& words = node.arguments(); words.size() == 3) {
    node.spawn<boss>("boss", &node, std::stoul(words[1]), std::stoll(words[2]));
  } else {
    node.offer(worker_key, [name = node.name()](job next) { return square{next.number * next.number, name}; });
  }
  return node.run();
}
