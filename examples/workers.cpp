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
  const auto worker = system.spawn<job>("worker", [name](const job& todo) {
    todo.reply_to.tell({todo.number * todo.number, name});
  });
  services.tell(receptionist::register_{worker_key, worker}.while_alive());
  wait_for_end_of_input();
}

// Subscribes and waits for a listing with enough workers. A registration on another node takes a moment to reach this
// node, and only a listing shows that it has arrived.
void wait_for_workers(muster::actor_system& system, const receptionist::handle& services, std::size_t wanted) {
  std::promise<void> enough;
  const auto waiting =
      system.spawn<muster::listing<job>>("waiting", [&enough, wanted](auto& self, const muster::listing<job>& listing) {
        say("{} of {} workers are available", listing.refs.size(), wanted);
        if (listing.refs.size() < wanted) return;
        self.stop();  // this also unsubscribes it
        enough.set_value();
      });
  services.tell(receptionist::subscribe{worker_key, waiting});
  enough.get_future().wait();
}

struct assignment {
  std::int64_t number{0};
};

class boss : public muster::actor<assignment> {
 public:
  boss(receptionist::handle services, std::size_t jobs, std::shared_ptr<std::promise<void>> done)
      : workers_{std::move(services), worker_key}, jobs_{jobs}, left_{jobs}, done_{std::move(done)} {}

  void on_start(context& self) override {
    for (std::size_t i = 0; i < in_flight_max; ++i) begin_next(self.self());
  }
  void receive(context& self, assignment todo) override {
    // The router follows the listing, so it never picks a worker whose node is known to be unreachable.
    const auto worker = workers_.pick(job{});
    if (!worker) {
      self.after(100ms, todo);  // no worker is available; try again later
      return;
    }
    // A job may run twice, if its worker fails just before answering. That is harmless for these jobs.
    self.ask<square>(
        worker,
        [&](auto reply_to) {
          return job{todo.number, reply_to};
        },
        1s,
        [this, todo, self_ref = self.self()](const muster::result<square>& answer) {
          if (answer) return finish(todo, *answer, self_ref);
          say("retrying job {}: {}", todo.number, answer.error().message);
          self_ref.tell(todo);
        });
  }

 private:
  // Limits the jobs in flight. Otherwise queued jobs would time out, be sent again and delay still more jobs.
  static constexpr std::size_t in_flight_max = 64;

  void begin_next(const muster::actor_ref<assignment>& self_ref) {
    if (begun_ < jobs_) self_ref.tell({static_cast<std::int64_t>(++begun_)});
  }
  void finish(assignment todo, const square& answer, const muster::actor_ref<assignment>& self_ref) {
    say("job {}: {} by {}", todo.number, answer.value, answer.by);
    worker_names_.insert(answer.by);
    if (--left_ > 0) return begin_next(self_ref);
    say("all jobs are done, by {} workers", worker_names_.size());
    done_->set_value();
  }

  muster::group_router<job> workers_;  // round robin
  std::size_t jobs_;
  std::size_t begun_{0};
  std::size_t left_;
  std::set<std::string> worker_names_;
  std::shared_ptr<std::promise<void>> done_;
};

int run(const arguments& args) {
  const auto pool = muster::os::actor_pool::make({}).value();
  muster::actor_system system{"examples", {.runs_on = pool}};
  const auto cluster = muster::cluster::join(system, {.name = args.name, .listen = args.listen, .seeds = args.seeds});
  const auto services = receptionist::start(system, cluster);
  say("{} listens: {}", args.name, cluster->address());

  if (args.words.size() != 3) {
    work(system, services, args.name);
    return 0;
  }
  const auto jobs = std::stoull(args.words[2]);
  wait_for_workers(system, services, std::stoull(args.words[1]));
  const auto done = std::make_shared<std::promise<void>>();
  system.spawn<boss>("boss", services, jobs, done);
  done->get_future().wait();
  return 0;
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) {
  return example::run(example::read_arguments(argc, argv, "example-workers work|boss WORKERS JOBS"));
}
