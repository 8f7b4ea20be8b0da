#include "muster/grid/agents/source_choice.hpp"

#include <algorithm>
#include <chrono>
#include "muster/base/prng.hpp"

namespace muster::agents {
namespace {

/// A replica pings once a second.
constexpr duration source_silence_max = std::chrono::milliseconds{3500};
/// The replicas notice an agent's failure at slightly different times. That must not make all agents move.
constexpr duration switch_delay = std::chrono::seconds{3};

}  // namespace

void source_choice::handle_opened(link_id link, const std::string& replica_name, instant now) {
  replicas_[link] = {replica_name == own_name_, prng{seed_ ^ link.value()}(), now};
}

void source_choice::handle_traffic(link_id link, instant now) { replicas_.at(link).last_heard = now; }

void source_choice::handle_census(link_id link, const census& counted) { replicas_.at(link).counted = counted; }

void source_choice::handle_closed(link_id link) {
  replicas_.erase(link);
  if (source_ == link) source_.reset();
}

bool source_choice::advance(instant now) {
  const auto can_serve = [now](const replica& one) {
    return one.counted.knows_services && now < one.last_heard + source_silence_max;
  };
  const auto best = std::ranges::max_element(replicas_, {}, [&](const auto& entry) {
    return std::tuple{can_serve(entry.second), entry.second.merit(), entry.second.lot};
  });
  const bool has_choice = best != replicas_.end() && can_serve(best->second);
  const bool may_stay = source_ && can_serve(replicas_.at(*source_));
  const bool is_outdone = has_choice && may_stay && best->second.merit() > replicas_.at(*source_).merit();
  switch_at_ = is_outdone ? std::min(switch_at_, now + switch_delay) : instant_never;
  const bool switches = has_choice && (!may_stay || now >= switch_at_);
  if (switches) {
    source_ = best->first;
    switch_at_ = instant_never;
  }
  is_source_heard_ = has_choice;
  if (source_) last_contact_ = replicas_.at(*source_).last_heard;
  return switches;
}

bool source_choice::is_heard(link_id link, instant now) const {
  return has(link) && now < replicas_.at(link).last_heard + source_silence_max;
}

std::vector<link_id> source_choice::links() const {
  std::vector<link_id> out;
  out.reserve(replicas_.size());
  for (const auto& [link, one] : replicas_) out.push_back(link);
  return out;
}

instant source_choice::next_deadline() const noexcept {
  return is_source_heard_ ? std::min(switch_at_, last_contact_ + source_silence_max) : instant_never;
}

}  // namespace muster::agents
