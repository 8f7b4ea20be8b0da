#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "bench/interleaved.hpp"
#include "bench/receptionist/core_distance.hpp"
#include "bench/receptionist/measures.hpp"

namespace muster::bench {
namespace {

struct local_case {
  enum class figure : std::uint8_t { rate, latency };

  std::string_view label;
  std::string_view command;
  std::size_t count;
  figure kind{figure::rate};
  bool has_services{true};
};

/// One setting of another library, and its samples.
struct library_run {
  const actor_library* library;
  std::string setting;
  std::vector<double> samples{};
};

row empty_row(const local_case& entry) {
  row line{.measurement = "local-actors", .label = std::string{entry.label}, .unit = "1/s"};
  switch (entry.kind) {
    case local_case::figure::rate: line.targets = {at_least(0.85, times_constant)}; break;
    case local_case::figure::latency:
      line.unit = "µs";
      line.targets = {at_most(100, absolute)};
      break;
  }
  return line;
}

/// Adds a row that compares registered actors with plain ones, and one for the best setting of each other library.
void measure_local_case(receptionist_context& env, const local_case& entry) {
  const std::size_t count = env.scaled(entry.count);
  const auto sample = [&](peer_process& node, std::string_view prefix) {
    const auto answer = static_cast<double>(node.ask(fmt::format("{}{} {}", prefix, entry.command, count)).at(0));
    return entry.kind == local_case::figure::rate ? 1e9 * static_cast<double>(count) / answer : answer / 1000;
  };
  std::vector<library_run> others;
  for (const actor_library& library : env.libraries) {
    for (const std::string& setting : library.settings) others.push_back({&library, setting});
  }
  row line = empty_row(entry);
  core_distance cores;
  interleaved(env.rounds, others.size() + (entry.has_services ? 2 : 1), [&](std::size_t n) {
    cores.sample();
    if (n < others.size()) {
      const actor_library& library = *others[n].library;
      peer_process other{library.version, {library.program, others[n].setting}, env.folder.make("library") / "log"};
      others[n].samples.push_back(sample(other, ""));
    } else if (n == others.size()) {
      line.muster.push_back(sample(peer_group{env, side::muster, /*count=*/1}[0], "registered "));
    } else {
      line.constant.push_back(sample(peer_group{env, side::muster, /*count=*/1}[0], "plain "));
    }
  });
  if (entry.has_services) {
    line.remark = "limit: plain actors";
  } else {
    line.targets.clear();
  }
  env.rows.push_back(line);

  line.targets.clear();
  const double sign = entry.kind == local_case::figure::latency ? 1 : -1;
  std::ranges::sort(others, {}, [&](const library_run& each) { return sign * median(each.samples); });
  for (const actor_library& library : env.libraries) {
    const library_run& best = *std::ranges::find(others, &library, &library_run::library);
    line.constant = best.samples;
    line.remark = fmt::format("limit: {}, {}", library.version, best.setting);
    env.rows.push_back(line);
  }
  env.rows.push_back(cores.as_row(line.measurement, line.label, env.rounds));
}

}  // namespace

void measure_local_actors(receptionist_context& env) {
  using enum local_case::figure;
  measure_workloads(env);
  measure_local_case(env, {"asks of a registered actor, one at a time", "local-asks", 300'000});
  measure_local_case(env, {"a message whose sender stays busy, p50", "busy-sender", 50, latency});
  measure_local_case(env, {"spawning a million actors", "start-actors", 1'000'000, rate, /*has_services=*/false});
}

}  // namespace muster::bench
