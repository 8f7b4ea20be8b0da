#include <cstdio>

#include <IceUtil/Config.h>
#include <fmt/core.h>

#include "apps/subcommands.hpp"

namespace muster::apps {

void print_version(std::string_view program) {
  if (program.starts_with("icegrid")) fmt::print(stderr, "{}\n", ICE_STRING_VERSION);
  fmt::print("muster {}\n", MUSTER_VERSION);
}

}  // namespace muster::apps
