// follow: registers a port at the agent on this machine, and prints where another service can be reached. It has no
// actors. A line of input makes it look the service up; Ctrl-D ends the program. See docs/guide/services.md.
//
//   example-follow OFFERED PORT FOLLOWED
#include <cstdlib>
#include <iostream>
#include <string>

#include "examples/print_line.hpp"
#include "muster/client/agent.hpp"

namespace {

void print_view(const std::string& name, const muster::client::service_view& view) {
  std::string places;
  for (const auto& one : view.instances) places += fmt::format(" {}:{}", one.address, one.port);
  print_line("{} has {}{}:{}", name, view.instances.size(), view.is_stale ? " (stale)" : "", places);
}

}  // namespace

int main(int argc, char** argv) try {
  const long port = argc == 4 ? std::strtol(argv[2], nullptr, 10) : 0;
  if (port < 1 || port > 65535) {
    std::cerr << "usage: example-follow OFFERED PORT FOLLOWED\n";
    return 2;
  }
  const std::string followed = argv[3];

  const muster::client::agent agent;
  const auto listed = agent.offer({.name = argv[1], .port = static_cast<std::uint16_t>(port)});
  const auto watch = agent.follow(followed, [&](const auto& view) { print_view(followed, view); });

  for (std::string line; std::getline(std::cin, line);) print_view(followed, *watch.lookup());
} catch (const muster::refused& failure) {
  std::cerr << "example-follow: error: " << failure.what() << "\n";
  return 1;
}
