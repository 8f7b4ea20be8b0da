#pragma once

#include <cstdio>
#include <utility>

#include <fmt/format.h>

/// Prints a line with a single write, because actors print from several threads.
template <typename... Args>
void print_line(fmt::format_string<Args...> text, Args&&... args) {
  const auto line = fmt::format(text, std::forward<Args>(args)...) + '\n';
  std::fwrite(line.data(), 1, line.size(), stdout);
  std::fflush(stdout);
}
