#include <iostream>
#include "muster/muster.hpp"

struct greet { static constexpr std::string_view message_name = "greet"; using reply = std::string; std::string who; };
const muster::cluster_key<greet> greeter{"greeter"};

int main(int argc, char** argv) {
  muster::node node{argc, argv, {.guest = true}};
  const auto answer = node.service(greeter).ask(greet{"guest"}).get();
  if (!answer) {
    std::cerr << "error: " << answer.error().message << "\n";
    return 1;
  }
  std::cout << *answer << "\n";
}
