// The program of the README of release 0.3.0.
#include <iostream>
#include "muster/muster.hpp"

struct greet {
  static constexpr std::string_view message_name = "greet";
  using reply = std::string;
  std::string who;
};
const muster::cluster_key<greet> greeter{"greeter"};

int main(int argc, char** argv) {
  muster::node node{argc, argv};  // --name, --listen, --seed, --help
  node.offer(greeter, [](const greet& g) { return "Hello, " + g.who; });
  std::cout << node.service(greeter).ask(greet{"world"}).get().value() << "\n";
  return node.run();  // until SIGINT or SIGTERM; then it leaves gracefully
}
