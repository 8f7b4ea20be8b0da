#include <iostream>
#include "muster/muster.hpp"
namespace receptionist = muster::receptionist;

struct job { static constexpr std::string_view message_name = "shop.job"; std::string text; };
const muster::cluster_key<job> printers{"printers"};

int main(int argc, char** argv) {
  muster::node node{argc, argv};
  const auto laser = node.spawn<job>("laser", [](const job& work) { std::cout << work.text << std::endl; });
  node.receptionist().tell(receptionist::register_{printers, laser}.while_alive());

  const auto clerk = node.spawn<muster::listing<job>>("clerk", [](const auto& listing) {
    for (const auto& printer : listing.refs) printer.tell(job{"a test page"});
  });
  node.receptionist().tell(receptionist::subscribe{printers, clerk});  // a listing now, and one at each change
  return node.run();
}
