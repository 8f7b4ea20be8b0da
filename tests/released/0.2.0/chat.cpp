// The program of the README of release 0.2.0.
#include <iostream>
#include "muster/muster.hpp"
const muster::cluster_key<std::string> printer_key{"printer"};

int main(int argc, char** argv) {  // chat NAME [SEED]...
  muster::actor_system system{"chat", {.runs_on = *muster::os::actor_pool::make({})}};
  auto node = muster::cluster::join(system, {.name = argv[1], .seeds = {argv + 2, argv + argc}});
  auto services = muster::receptionist::start(system, node);
  auto printer = system.spawn<std::string>("printer", [](const std::string& line) { std::cout << line << std::endl; });
  services.tell(muster::receptionist::register_{printer_key, printer}.while_alive());
  printer.tell("Join me at " + node->address());
  for (std::string line; std::getline(std::cin, line);)
    for (const auto& found : services.lookup(printer_key).refs) found.tell(line);
}
