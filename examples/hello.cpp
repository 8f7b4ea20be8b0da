// hello: one node registers a service under a key. Another node finds it by that key, without knowing names, paths or
// addresses.
//
//   example-hello offer --name anna                           prints where it listens, and serves until Ctrl-D
//   example-hello ask --name bert --seed "tcp -h 127.0.0.1 -p PORT"
#include <chrono>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <variant>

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

// Subscribes to `hello_key` and greets the first greeter that appears. A listing holds the actors registered for a key.
class consumer : public muster::actor<std::variant<muster::listing<hello>, greeting>> {
 public:
  consumer(receptionist::handle services, std::string name, std::shared_ptr<std::promise<void>> answered)
      : services_{std::move(services)}, name_{std::move(name)}, answered_{std::move(answered)} {}

  void on_start(context& self) override { services_.tell(receptionist::subscribe{hello_key, self.self()}); }

  void receive(context& self, message_type message) override {
    if (const auto* listing = std::get_if<muster::listing<hello>>(&message)) {
      print_line("a listing: {} greeters", listing->refs.size());
      // The first listing may be empty, so check before using `refs[0]`.
      if (listing->refs.empty() || has_asked_) return;
      has_asked_ = true;
      services_.tell(receptionist::unsubscribe{hello_key, self.self()});
      listing->refs[0].tell({name_, self.self()});
    } else {
      print_line("an answer: {}", std::get<greeting>(message).text);
      answered_->set_value();
    }
  }

 private:
  receptionist::handle services_;
  std::string name_;
  std::shared_ptr<std::promise<void>> answered_;
  bool has_asked_{false};
};

int ask(muster::actor_system& system, const receptionist::handle& services, const std::string& name) {
  // `find` returns the greeters that this node knows now. It may know none yet, because it is still joining.
  const auto listing = system
                           .ask<muster::listing<hello>>(
                               services.ref(),
                               [](auto reply_to) {
                                 return receptionist::find{hello_key, reply_to};
                               },
                               1s)
                           .get();
  print_line("found at once: {} greeters", listing ? listing->refs.size() : 0);
  // To wait for a service, subscribe.
  const auto answered = std::make_shared<std::promise<void>>();
  system.spawn<consumer>("consumer", services, name, answered);
  if (answered->get_future().wait_for(60s) == std::future_status::ready) return 0;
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
