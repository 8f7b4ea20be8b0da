#include "muster/membership/seed_wait.hpp"

#include <algorithm>

namespace muster::membership {
namespace {

/// A pseudo-claim that says that its sender is still waiting to learn whether a cluster is running. Its counter holds
/// the remaining milliseconds. No member has this incarnation, and every release ignores a claim about an unknown
/// member without an address.
constexpr claim waiting_mark{.state = claim_state::alive, .name = "waiting", .incarnation = incarnation{1}};

bool is_waiting_mark(const claim& candidate) {
  return candidate.name == waiting_mark.name && candidate.incarnation == waiting_mark.incarnation;
}

}  // namespace

void seed_wait::handle_answer(std::span<const claim> table, instant now) {
  if (table.empty() || !is_waiting_mark(table.back())) end_.reset();
  if (!end_) return;
  const duration remaining = std::chrono::milliseconds{table.back().counter};
  end_ = std::max(*end_, now + std::min(remaining, length));
}

std::optional<claim> seed_wait::mark(instant now) const {
  if (now >= end()) return std::nullopt;
  claim out = waiting_mark;
  out.counter = static_cast<std::uint32_t>(std::chrono::ceil<std::chrono::milliseconds>(end() - now).count());
  return out;
}

}  // namespace muster::membership
