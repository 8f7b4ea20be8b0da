#include "muster/grid/services/agents/arrival_wait.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace muster::grid::services::agents {
namespace {

/// A starting replica stops waiting for agents when none has connected for this long, unless an expected agent is still
/// missing. That is enough, because a disconnected agent retries at least once a second.
constexpr duration arrival_gap_max = std::chrono::seconds{2};
/// How long to wait for an expected agent, which may be busy. This must be less than the six seconds that the other
/// agents wait for the replica.
constexpr duration expected_arrival_max = std::chrono::seconds{5};
constexpr duration arrival_wait_max = std::chrono::seconds{15};

}  // namespace

arrival_wait::arrival_wait(instant from, std::set<std::string> expected)
    : from_{from}, last_arrival_{from}, expected_{std::move(expected)} {}

void arrival_wait::handle_arrival(const std::string& agent, instant now) {
  expected_.erase(agent);
  last_arrival_ = std::max(last_arrival_, now);
}

instant arrival_wait::end() const noexcept {
  const auto earliest = expected_.empty() ? from_ : from_ + expected_arrival_max;
  return std::clamp(last_arrival_ + arrival_gap_max, earliest, from_ + arrival_wait_max);
}

}  // namespace muster::grid::services::agents
