// hello: one node registers a service under a key. Another node finds it by that key, without knowing names, paths or
// addresses.
//
//   example-hello offer --name anna                           prints where it listens, and serves until Ctrl-D
//   example-hello ask --name bert --seed 127.0.0.1:PORT
#include <chrono>
#include <future>
#include <string>
#include <utility>

#include "examples/program.hpp"
#include "examples/services.hpp"

namespace example {
namespace {

using namespace std::chrono_literals;
namespace receptionist = muster::receptionist;

class greeter : public muster::actor<hello> {
 public:
  explicit greeter(std::string name) : name_{std::move(name)} {}

  void receive(context&, hello message) override {
    print_line("{} says hello", message.from);
    message.reply_to.tell({fmt::format("Hello {}, I am {}", message.from, name_)});
  }

 private:
  std::string name_;
};

void offer(muster::actor_system& system, const receptionist::handle& services, const std::string& name) {
  const auto service = system.spawn<greeter>("greeter", name);
  // With `while_alive`, the registration ends when the actor stops.
  services.tell(receptionist::register_{hello_key, service}.while_alive());
  wait_for_end_of_input();
}

// Greets the greeters until one answers. A listing holds the actors registered for a key.
class consumer : public muster::actor<muster::listing<hello>> {
 public:
  consumer(std::string name, std::promise<void> answered) : name_{std::move(name)}, answered_{std::move(answered)} {}

  void receive(context& self, muster::listing<hello> listing) override {
    print_line("a listing: {} greeters", listing.refs.size());
    for (const auto& service : listing.refs) {
      auto answer = self.ask(service, hello{name_}, 10s);
      co_await answer;  // later listings wait in the mailbox
      if (!answer) continue;
      print_line("an answer: {}", answer->text);
      answered_.set_value();
      co_return self.stop();  // also ends the subscription
    }
  }

 private:
  std::string name_;
  std::promise<void> answered_;
};

int ask(muster::actor_system& system, const receptionist::handle& services, const std::string& name) {
  // `lookup` returns the greeters that this node knows now. It may know none yet, because it is still joining.
  print_line("found at once: {} greeters", services.lookup(hello_key).refs.size());
  // To wait for a service, subscribe.
  std::promise<void> answered;
  const auto done = answered.get_future();
  services.tell(receptionist::subscribe{hello_key, system.spawn<consumer>("consumer", name, std::move(answered))});
  if (done.wait_for(60s) == std::future_status::ready) return 0;
  print_line("no greeter has answered within 60 s");
  return 1;
}

int run(const arguments& args) {
  const auto pool = muster::os::actor_pool::make({}).value();
  muster::actor_system system{"examples", {.runs_on = pool}};
  const auto cluster =
      muster::cluster::join(system, {.name = args.name, .listen = args.listen, .seeds = args.seeds, .rejoin = true});
  const auto services = receptionist::start(system, cluster);
  print_line("{} listens: {}", args.name, cluster->address());

  if (args.words == std::vector<std::string>{"ask"}) return ask(system, services, args.name);
  offer(system, services, args.name);
  return 0;
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) { return example::run(example::read_arguments(argc, argv, "example-hello offer|ask")); }
