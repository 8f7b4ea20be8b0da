// leader: one node of the cluster leads, and never two, however the cluster grows, shrinks or splits. An arbiter (etcd
// or Kubernetes) decides which side of a partition goes on. SIGTERM hands the lead over and ends the program.
//
//   example-leader [--config=FILE] [--cluster.NAME=VALUE]...      see docs/reference/actor-properties.md
//   example-leader --cluster.arbiter.kind=etcd --cluster.arbiter.endpoints=http://127.0.0.1:2379
#include "examples/print_line.hpp"
#include "muster/muster.hpp"
#include "muster/placement/singleton.hpp"

namespace {

struct who_leads {
  static constexpr std::string_view message_name = "example.who_leads";
  using reply = std::string;
};

class leader : public muster::actor_of<who_leads> {
 public:
  explicit leader(std::string name) : name_{std::move(name)} { print_line("{} leads", name_); }
  // Unlike `on_stop`, the destructor also runs when the node has lost its lease.
  ~leader() override { print_line("{} no longer leads", name_); }

  [[nodiscard]] std::string receive(who_leads) const { return name_; }

 private:
  std::string name_;
};

const muster::cluster_key<who_leads> leader_key{"leader"};

}  // namespace

int main(int argc, char** argv) {
  muster::node node{argc, argv, {.properties = {{"cluster.name", "examples"}}}};
  const muster::cluster::singleton lead{node, leader_key};
  lead.host<leader>(node.name());
  return node.run();
}
