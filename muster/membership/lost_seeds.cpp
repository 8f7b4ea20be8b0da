#include "muster/membership/lost_seeds.hpp"

#include <algorithm>

namespace muster::membership {
namespace {

constexpr duration seed_call_interval = std::chrono::milliseconds{200};
/// About how many members try to contact the lost seeds in each interval, however large the cluster is.
constexpr std::size_t seed_callers = 4;

}  // namespace

void lost_seeds::handle_answer(const std::string& address, std::string_view member_address) {
  if (const auto found = seeds_.find(address); found != seeds_.end()) found->second = {std::string{member_address}};
}

void lost_seeds::handle_own_hello(const std::string& address) {
  const auto found = seeds_.find(address);
  if (found != seeds_.end() && found->second.member_address == address) found->second = {};
}

// Starts contacting a seed again as soon as its connection breaks. Waiting for the failure detector could take seconds,
// because a restarted seed on the same port silently ignores the probes for its old incarnation.
void lost_seeds::handle_connection_lost(std::string_view member_address, instant now) {
  for (auto& [address, answer] : seeds_) answer.has_lost_connection |= answer.member_address == member_address;
  review(now);
}

std::vector<std::string> lost_seeds::addresses() const {
  std::vector<std::string> out;
  for (const auto& [address, answer] : seeds_) {
    if (answer.member_address.empty()) continue;
    const auto index = table_.find_address(answer.member_address);
    const bool is_reachable = index != member_table::none && table_.at(index).state != claim_state::unreachable;
    if (answer.has_lost_connection || !is_reachable) out.push_back(address);
  }
  return out;
}

void lost_seeds::review(instant now) {
  if (!addresses().empty()) next_call_ = std::min(next_call_, now + seed_call_interval);
}

std::vector<std::string> lost_seeds::take_due(prng& random, instant now) {
  if (now < next_call_) return {};
  next_call_ = instant_never;
  review(now);
  if (table_.reachable() > seed_callers && random.below(table_.reachable()) >= seed_callers) return {};
  return addresses();
}

}  // namespace muster::membership
