// workers: any number of nodes register workers under one key. A boss spreads jobs over them, and gives the jobs of a
// lost worker to the others.
//
//   example-workers work --name anna                          start any number of these; Ctrl-D stops one
//   example-workers boss WORKERS JOBS --name bert --seed ...  waits for WORKERS workers, runs JOBS jobs, exits
#include <chrono>
#include <future>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "examples/program.hpp"
#include "examples/services.hpp"

namespace example {
namespace {

using namespace std::chrono_literals;
namespace receptionist = muster::receptionist;

void work(muster::actor_system& system, const receptionist::handle& services, const std::string& name) {
  const auto worker = system.spawn<job>("worker", [name](const job& request) {
    request.reply_to.tell({request.number * request.number, name});
  });
  services.tell(receptionist::register_{worker_key, worker}.while_alive());
  wait_for_end_of_input();
}

// Waits until this node knows `workers_min` workers. Registrations on other nodes take a moment to arrive here, so this
// function subscribes to the key and receives a new listing of the workers whenever they change.
void wait_for_workers(muster::actor_system& system, const receptionist::handle& services, std::size_t workers_min) {
  std::promise<void> workers_ready;
  const auto subscriber = system.spawn<muster::listing<job>>(
      "waiting", [&workers_ready, workers_min](auto& self, const muster::listing<job>& listing) {
        print_line("{} of {} workers are available", listing.refs.size(), workers_min);
        if (listing.refs.size() < workers_min) return;
        self.stop();  // this also unsubscribes it
        workers_ready.set_value();
      });
  services.tell(receptionist::subscribe{worker_key, subscriber});
  workers_ready.get_future().wait();
}

// The boss sends this to itself to start or retry a job.
struct assignment {
  std::int64_t number{0};
};

class boss : public muster::actor<assignment> {
 public:
  boss(receptionist::handle services, std::size_t job_count, std::shared_ptr<std::promise<void>> done)
      : workers_{std::move(services), worker_key},
        job_count_{job_count},
        jobs_left_{job_count},
        done_{std::move(done)} {}

  void on_start(context& self) override {
    for (std::size_t i = 0; i < in_flight_max; ++i) start_next(self.self());
  }
  void receive(context& self, assignment task) override {
    // The router `workers_` never picks a worker whose node is known to be unreachable.
    const auto worker = workers_.pick(job{});  // an empty job will do: round robin ignores the message
    if (!worker) {
      self.after(100ms, task);  // no worker is available; try again later
      return;
    }
    // A job may run twice, if its worker fails just before answering. Squaring twice does no harm.
    self.ask<square>(
        worker,
        [&](auto reply_to) {
          return job{task.number, reply_to};
        },
        1s,
        [this, task, self_ref = self.self()](const muster::result<square>& answer) {
          if (answer) return finish(task, *answer, self_ref);
          print_line("retrying job {}: {}", task.number, answer.error().message);
          self_ref.tell(task);
        });
  }

 private:
  // Limits the jobs in flight. Otherwise queued jobs would time out, be sent again and delay still more jobs.
  static constexpr std::size_t in_flight_max = 64;

  void start_next(const muster::actor_ref<assignment>& self_ref) {
    if (jobs_started_ < job_count_) self_ref.tell({static_cast<std::int64_t>(++jobs_started_)});
  }
  void finish(assignment task, const square& answer, const muster::actor_ref<assignment>& self_ref) {
    print_line("job {}: {} by {}", task.number, answer.value, answer.node_name);
    worker_names_.insert(answer.node_name);
    if (--jobs_left_ > 0) return start_next(self_ref);
    print_line("all jobs are done, by {} workers", worker_names_.size());
    done_->set_value();
  }

  muster::group_router<job> workers_;
  std::size_t job_count_;
  std::size_t jobs_started_{0};
  std::size_t jobs_left_;
  std::set<std::string> worker_names_;
  std::shared_ptr<std::promise<void>> done_;
};

int run(const arguments& args) {
  const auto pool = muster::os::actor_pool::make({}).value();
  muster::actor_system system{"examples", {.runs_on = pool}};
  const auto cluster =
      muster::cluster::join(system, {.name = args.name, .listen = args.listen, .seeds = args.seeds, .rejoin = true});
  const auto services = receptionist::start(system, cluster);
  print_line("{} listens: {}", args.name, cluster->address());

  if (args.words.size() != 3) {
    work(system, services, args.name);
    return 0;
  }
  const auto job_count = std::stoull(args.words[2]);
  wait_for_workers(system, services, std::stoull(args.words[1]));
  const auto done = std::make_shared<std::promise<void>>();
  system.spawn<boss>("boss", services, job_count, done);
  done->get_future().wait();
  return 0;
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) {
  return example::run(example::read_arguments(argc, argv, "example-workers work|boss WORKERS JOBS"));
}
