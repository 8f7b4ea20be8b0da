#include <cstdio>

#include <IceUtil/Config.h>
#include <fmt/core.h>

#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"

namespace muster::apps {

void print_version(std::string_view program) {
  if (program.starts_with("icegrid")) fmt::print(stderr, "{}\n", ICE_STRING_VERSION);
  fmt::print("muster {}\n", MUSTER_VERSION);
}

int run(const show_version& command) {
  print_result(command.writes_json, {{"version", MUSTER_VERSION}}, "muster " MUSTER_VERSION "\n");
  return 0;
}

}  // namespace muster::apps
