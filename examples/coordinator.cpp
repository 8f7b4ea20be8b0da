// coordinator: one actor in the cluster hands out tickets. When its node leaves or fails, the next oldest node takes
// over, and clients keep using the same ref.
//
//   example-coordinator --name anna      start two or three, then kill -9 the oldest; Ctrl-D stops one
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "examples/program.hpp"
#include "examples/services.hpp"
#include "muster/placement/singleton.hpp"

namespace example {
namespace {

using namespace std::chrono_literals;

// Hands out increasing ticket numbers. The counter is lost when the coordinator's node fails. So each request carries
// the highest number that the client has seen, and a new coordinator continues above that number.
class coordinator : public muster::actor<ticket_request> {
 public:
  explicit coordinator(std::string name) : name_{std::move(name)} { print_line("{} coordinates", name_); }

  void receive(context&, ticket_request message) override {
    last_number_ = std::max(last_number_, message.highest_seen) + 1;
    message.reply_to.tell({last_number_, name_});
  }

 private:
  std::string name_;
  std::int64_t last_number_{0};
};

struct tick {};

// Asks the coordinator ten times a second.
class client : public muster::actor<tick> {
 public:
  explicit client(muster::actor_ref<ticket_request> tickets) : tickets_{std::move(tickets)} {}

  void on_start(context& self) override { self.self().tell({}); }

  void receive(context& self, tick) override {
    const auto make_request = [this](auto reply_to) { return ticket_request{last_number_, reply_to}; };
    self.ask<ticket>(tickets_, make_request, 2s, [this, &self](const muster::result<ticket>& answer) {
      self.after(100ms, {});
      if (!answer) return;  // the request may have been lost with the coordinator's node
      last_number_ = answer->number;
      print_line("ticket {} from {}", answer->number, answer->node_name);
    });
  }

 private:
  muster::actor_ref<ticket_request> tickets_;
  std::int64_t last_number_{0};
};

void run(const arguments& args) {
  muster::actor_system system{"examples", {.runs_on = muster::os::actor_pool::make({}).value()}};
  const auto cluster = muster::cluster::join(
      system, {.name = args.name, .listen = args.listen, .seeds = args.seeds, .keep_majority = true, .rejoin = true});
  const auto services = muster::receptionist::start(system, cluster);
  print_line("{} listens: {}", args.name, cluster->address());

  // With `members_min`, the coordinator starts only after two nodes have met. Otherwise a new node that cannot reach
  // the others would run a second coordinator.
  const muster::cluster::singleton tickets{system, cluster, services, coordinator_key, {.members_min = 2}};
  tickets.host<coordinator>(args.name);
  system.spawn<client>("client", tickets.ref());
  wait_for_end_of_input();
}

}  // namespace
}  // namespace example

int main(int argc, char** argv) { example::run(example::read_arguments(argc, argv, "example-coordinator")); }
