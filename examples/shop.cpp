// shop: copies of a program that find each other through the agent, with no seed typed in. Each has a till, and prints
// the nodes whose tills it knows. See docs/guide/services.md.
//
//   muster run shop --copies 5 -- example-shop --listen '*:{port}' --seed service:shop
//   example-shop shop --listen '*:4070' --seed service:shop        started in another way, it registers itself
#include <set>
#include <string>

#include <fmt/ranges.h>

#include "examples/print_line.hpp"
#include "muster/client/agent.hpp"
#include "muster/muster.hpp"

namespace {

struct sale {
  static constexpr std::string_view message_name = "shop.sale";
  int cents{0};
};
const muster::cluster_key<sale> tills{"tills"};

}  // namespace

int main(int argc, char** argv) {
  muster::node node{argc, argv, {.holds_readiness = true}};
  muster::client::registration listed;
  if (!node.arguments().empty()) {
    listed = muster::client::agent{}.offer({.name = node.arguments().front(), .port = node.port()});
  }

  node.offer(tills, [](const sale& one) { print_line("sold for {} cents", one.cents); });
  const auto printer = node.spawn<muster::listing<sale>>("printer", [](const muster::listing<sale>& listing) {
    std::set<std::string> nodes;
    for (const auto& till : listing.refs) nodes.insert(till.address().node.name);
    print_line("{} tills: {}", nodes.size(), fmt::join(nodes, " "));
  });
  node.receptionist().tell(muster::receptionist::subscribe{tills, printer});
  return node.run();
}
