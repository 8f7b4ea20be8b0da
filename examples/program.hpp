// Helpers of the examples: reading the command line, printing, and waiting for the end of the input.
#pragma once

#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/muster.hpp"

namespace example {

struct arguments {
  std::vector<std::string> words;  ///< the positional arguments
  std::string name;                ///< the name of this node, unique in the cluster
  std::string listen{"tcp -h 127.0.0.1"};
  std::vector<std::string> seeds;  ///< addresses of running nodes; the first node of a cluster needs none
};

[[nodiscard]] inline arguments read_arguments(int argc, char** argv, std::string_view usage) {
  const auto exit_with_usage = [&] {
    fmt::print(stderr, "usage: {} --name NAME [--listen ENDPOINT] [--seed ENDPOINT]...\n", usage);
    std::exit(2);
  };
  arguments args;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (!word.starts_with("--")) {
      args.words.push_back(word);
      continue;
    }
    if (++i == argc) exit_with_usage();
    if (word == "--name") {
      args.name = argv[i];
    } else if (word == "--listen") {
      args.listen = argv[i];
    } else if (word == "--seed") {
      args.seeds.emplace_back(argv[i]);
    } else {
      exit_with_usage();
    }
  }
  if (args.name.empty()) exit_with_usage();
  return args;
}

/// Prints a line with a single write, because actors print from several threads.
template <typename... Args>
void print_line(fmt::format_string<Args...> text, Args&&... args) {
  const auto line = fmt::format(text, std::forward<Args>(args)...) + '\n';
  std::fwrite(line.data(), 1, line.size(), stdout);
  std::fflush(stdout);
}

/// Returns when standard input is closed (Ctrl-D on a terminal).
inline void wait_for_end_of_input() {
  std::string line;
  while (std::getline(std::cin, line)) {
  }
}

}  // namespace example
