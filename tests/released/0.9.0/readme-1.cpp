#include <iostream>
#include "muster/muster.hpp"

struct greet {
  static constexpr std::string_view message_name = "greet";
  using reply = std::string;
  std::string who;
};

const muster::cluster_key<greet> greeters{"greeters"};

int main(int argc, char** argv) try {
  muster::node node{argc, argv};
  node.offer(greeters, [](const greet& request) { return "Hello, " + request.who; });
  auto watcher = node.system().spawn<muster::listing<greet>>("watcher", [](const auto& listing) {
    for (const auto& greeter : listing.refs) std::cout << greeter.address().node.name << " ";
    std::cout << "can greet" << std::endl;
  });
  node.receptionist().tell(muster::receptionist::subscribe{greeters, watcher});
  return node.run();
} catch (const muster::refused& failure) {  // for example, a node with --guest cannot offer a service
  std::cerr << "error: " << failure.what() << "\n";
  return 1;
}
