// coordinator: one actor in the cluster hands out tickets. When its node leaves or fails, the next oldest node takes
// over, and clients keep using the same ref.
//
//   example-coordinator --name anna      start two or three, then kill -9 the oldest; Ctrl-C stops one
#include "examples/print_line.hpp"
#include "muster/muster.hpp"
#include "muster/placement/singleton.hpp"

namespace {

using namespace std::chrono_literals;

struct ticket {
  std::int64_t number{0};
  std::string node_name;  // the coordinator's node
};

struct ticket_request {
  static constexpr std::string_view message_name = "example.ticket_request";
  using reply = ticket;
  std::int64_t highest_seen{0};  // the highest ticket number that the asking node has seen
};

const muster::cluster_key<ticket_request> coordinator_key{"coordinator"};

// Hands out increasing ticket numbers. The counter is lost when the coordinator's node fails. So each request carries
// the highest number that the client has seen, and a new coordinator continues above that number.
class coordinator : public muster::actor_of<ticket_request> {
 public:
  explicit coordinator(std::string name) : name_{std::move(name)} { print_line("{} coordinates", name_); }

  ticket receive(ticket_request request) {
    last_number_ = std::max(last_number_, request.highest_seen) + 1;
    return {last_number_, name_};
  }

 private:
  std::string name_;
  std::int64_t last_number_{0};
};

struct tick {};

// Asks the coordinator ten times a second.
class client : public muster::actor_of<tick> {
 public:
  explicit client(muster::actor_ref<ticket_request> tickets) : tickets_{std::move(tickets)} {}

  void on_start(context& self) override { self.every(100ms, tick{}); }

  void receive(context& self, tick) {
    const auto answer = co_await self.ask(tickets_, ticket_request{last_number_}, 2s);
    if (!answer) co_return;  // the request may have been lost with the coordinator's node
    last_number_ = answer->number;
    print_line("ticket {} from {}", answer->number, answer->node_name);
  }

 private:
  muster::actor_ref<ticket_request> tickets_;
  std::int64_t last_number_{0};
};

}  // namespace

int main(int argc, char** argv) {
  muster::node node{argc, argv, {.keep_majority = true, .holds_readiness = true}};
  // With `members_min`, the coordinator starts only after two nodes have met. Otherwise a new node that cannot reach
  // the others would run a second coordinator.
  const muster::cluster::singleton tickets{node, coordinator_key, {.members_min = 2}};
  tickets.host<coordinator>(node.name());
  node.spawn<client>("client", tickets.ref());
  return node.run();
}
