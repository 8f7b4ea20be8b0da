// The library's part of ./dev bench scale. That command starts this program once for each feature and size.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "bench/scale/library/features.hpp"

namespace muster::bench::scale {
namespace {

std::vector<feature> all_features() {
  std::vector<feature> all;
  for (const auto group : {key_features, routing_features, actor_features, waiting_features, stop_features,
                           remote_features, placement_features, codec_features}) {
    all.append_range(group());
  }
  return all;
}

int run(std::span<char*> words) {
  const std::vector<feature> features = all_features();
  if (words.size() == 1 && std::string_view{words[0]} == "--list") {
    for (const feature& each : features) fmt::print("{}\t{}\t{}\n", each.name, each.usual_size, each.counted);
    return 0;
  }
  const auto chosen = std::ranges::find(features, std::string_view{words.size() == 3 ? words[0] : ""}, &feature::name);
  if (chosen == features.end()) {
    fmt::print(stderr, "usage: bench-scale --list, or bench-scale FEATURE SIZE SECONDS_PER_ROW\n");
    return 2;
  }
  try {
    chosen->measure(meter{std::chrono::duration<double>{std::stod(words[2])}}, std::stoul(words[1]));
  } catch (const std::exception& failure) {
    report_error(failure.what());
  }
  return 0;
}

}  // namespace
}  // namespace muster::bench::scale

int main(int argc, char** argv) {
  const int status = muster::bench::scale::run({argv + 1, argv + argc});
  std::fflush(stdout);
  std::_Exit(status);  // the nodes still run, and some of their actors wait for an hour
}
