// Fuzzes a node's handling of the record that it reads from an arbiter.

#include <cstddef>
#include <cstdint>
#include <string>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/cluster/lease/arbitration.hpp"

namespace fuzz_roster {
namespace {

void run(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  prng random{1};
  cluster::arbitration core{std::chrono::seconds{10}, random};
  const actor_node self{"anna", node_incarnation{1}};
  core.handle_self(self, /*wants_lease=*/true, instant{});
  core.handle_reachable({self});
  arbiter::record stored{"1", std::string(data, data + size)};
  for (instant now; now < instant{std::chrono::seconds{30}}; now += std::chrono::seconds{1}) {
    if (const auto next = core.poll_effects(now).call.value().replacement) {
      MUSTER_INVARIANT(cluster::parse_lease_record(next->value).has_value(), "a node writes only what others can read");
      stored.value = next->value;
    }
    core.handle_answer(stored, now);
  }
}

const fuzz::target registered{"roster", run};

}  // namespace
}  // namespace fuzz_roster
