#include <iostream>
#include "muster/muster.hpp"

struct greet {
  static constexpr std::string_view message_name = "greet";  // identifies the type between nodes; never change it
  using reply = std::string;
  std::string who;
};
const muster::cluster_key<greet> greeter{"greeter"};

int main(int argc, char** argv) try {
  muster::node node{argc, argv};
  node.offer(greeter, [](const greet& request) { return "Hello, " + request.who; });
  const auto answer = node.service(greeter).ask(greet{"world"}).get();
  if (!answer) {
    std::cerr << "error: " << answer.error().message << "\n";
    return 1;
  }
  std::cout << *answer << "\n";
  return node.run();  // until SIGINT or SIGTERM; then the node leaves the cluster gracefully
} catch (const muster::refused& failure) {  // for example, a node with --guest cannot offer a service
  std::cerr << "error: " << failure.what() << "\n";
  return 1;
}
