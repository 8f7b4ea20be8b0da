// write_man_pages FOLDER: the build runs this program to write the manual page of each command of `muster`.

#include <cstdio>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "apps/tool_command_line.hpp"
#include "apps/tree/command_page.hpp"

int main(int argc, char** argv) {
  using namespace muster::apps;
  if (argc != 2) {
    fmt::print(stderr, "usage: write_man_pages FOLDER\n");
    return 2;
  }
  for (const auto& page : command_pages()) {
    const auto path = std::filesystem::path{argv[1]} / (page_name(page.name) + ".1");
    if (std::ofstream{path} << man_page(page, MUSTER_VERSION) << std::flush) continue;
    fmt::print(stderr, "write_man_pages: cannot write '{}'\n", path.string());
    return 1;
  }
  return 0;
}
