#pragma once

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <iostream>
#include <map>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "bench/receptionist/local_cases.hpp"

namespace muster::bench {

using peer_arguments = std::vector<std::uint64_t>;
using peer_commands = std::map<std::string, std::function<std::int64_t(const peer_arguments&)>>;

/// Adds the cases with local actors that muster_peer.hpp lists. The library must outlive the commands.
template <typename Library>
[[nodiscard]] peer_commands with_local_cases(Library& library, peer_commands commands = {}) {
  const auto add = [&](const std::string& name, auto function) {
    commands[name] = [&library, function](const peer_arguments& args) {
      return std::invoke(function, library, args.at(0));
    };
  };
  add("start-actors", &Library::time_actor_starts);
  add("local-asks", &Library::time_asks);
  add("busy-sender", &latency_beside_busy_sender<Library>);
  return commands;
}

/// Answers `peer_process` until the input ends, and then exits without a shutdown. Besides `commands`, it knows
/// `version`.
[[noreturn]] inline void serve_commands(const std::string& version, const peer_commands& commands) {
  for (std::string line; std::getline(std::cin, line);) {
    std::istringstream words{line};
    std::string name;
    words >> name;
    peer_arguments args;
    for (std::uint64_t number = 0; words >> number;) args.push_back(number);
    try {
      const std::string answer = name == "version" ? version : std::to_string(commands.at(name)(args));
      std::cout << "ok " << answer << '\n' << std::flush;
    } catch (const std::exception& error) {
      std::cout << "error " << error.what() << '\n' << std::flush;
    }
  }
  std::_Exit(0);
}

}  // namespace muster::bench
