// hello: one node offers a service under a key. Another node calls it by that key, without knowing where it runs.
//
//   example-hello offer --name anna --listen 127.0.0.1:4075      serves until Ctrl-C
//   example-hello ask --name bert --seed 127.0.0.1:4075
#include "examples/print_line.hpp"
#include "muster/muster.hpp"

namespace {

struct hello {
  // Nodes recognise the type by this name, so never change it.
  static constexpr std::string_view message_name = "example.hello";
  using reply = std::string;
  std::string from;
};

// In a larger project, the service and its clients include the key from one header.
const muster::cluster_key<hello> hello_key{"hello"};

}  // namespace

int main(int argc, char** argv) try {
  muster::node node{argc, argv, {.holds_readiness = true}};
  if (node.arguments() == std::vector<std::string>{"ask"}) {
    // The ask waits until this node has joined, and has found a greeter.
    const auto answer = node.service(hello_key).ask(hello{node.name()}, std::chrono::seconds{60}).get();
    print_line("{}", answer ? "an answer: " + *answer : answer.error().message);
    return answer ? 0 : 1;
  }
  node.offer(hello_key, {.name = "greeter"}, [name = node.name()](const hello& request) {
    print_line("{} says hello", request.from);
    return fmt::format("Hello {}, I am {}", request.from, name);
  });
  return node.run();
} catch (const muster::refused& failure) {
  fmt::print(stderr, "error: {}\n", failure.what());
  return 1;
}
