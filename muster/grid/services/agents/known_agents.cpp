#include "muster/grid/services/agents/known_agents.hpp"

#include <algorithm>
#include <chrono>
#include "muster/base/codec.hpp"

namespace muster::grid::services::agents {
namespace {

constexpr std::uint8_t known_agents_format = 1;
/// The limit for present and lost agents together. Without it, machines that get a new name after each crash would
/// exhaust the memory.
constexpr std::size_t known_agents_max = 40'000;
/// How long after its start a replica adopts lost agents from its peers. The peers need some time to notice an agent
/// that died at about the time of that start.
constexpr std::int64_t peer_adoption_period_ms = 60'000;
constexpr std::int64_t sweep_interval_ms = 1000;

}  // namespace

// The stored format is: a version byte, the time of writing, the number of agents, and then each agent's name and the
// time when it was lost (0 if it is present).
known_agents::known_agents(duration forget_after, byte_view stored, std::int64_t now_ms)
    : forget_after_ms_{forget_after / std::chrono::milliseconds{1}}, started_ms_{now_ms} {
  byte_reader in{stored};
  if (in.u8() != known_agents_format) return;
  stored_ms_ = static_cast<std::int64_t>(in.size());
  std::map<std::string, std::int64_t> found;
  for (auto left = std::min(in.count(), known_agents_max); left != 0 && !in.failed(); --left) {
    auto& since_ms = found[std::string{in.string()}];
    since_ms = static_cast<std::int64_t>(in.size());
  }
  if (in.failed()) return;
  for (const auto& [agent, since_ms] : found) {
    only_stored_.insert(agent);
    if (since_ms == 0) present_.insert(agent);
    if (since_ms != 0) lost_.put(agent, std::clamp<std::int64_t>(since_ms, 0, now_ms));
  }
}

bytes known_agents::encode(std::int64_t now_ms) const {
  byte_writer out;
  out.u8(known_agents_format);
  out.size(static_cast<std::uint64_t>(now_ms));
  out.size(present_.size() + lost_.size());
  for (const auto& agent : present_) {
    out.string(agent);
    out.size(0);
  }
  for (const auto& agent : lost_) {
    out.string(agent.name);
    out.size(static_cast<std::uint64_t>(std::max<std::int64_t>(agent.value, 1)));
  }
  return std::move(out).take();
}

void known_agents::handle(const presence_change& change, std::int64_t now_ms) {
  const auto& agent = change.agent;
  if (change.presence == presence::lost) return set_lost(agent, now_ms);
  erase(agent);
  if (change.presence == presence::gone) return;
  present_.insert(agent);
  std::erase_if(forgotten_, [&](const auto& entry) { return entry.first == agent; });
  ++version_;
}

void known_agents::handle_wait_over(std::int64_t now_ms) {
  for (const auto& agent : only_stored_) {
    if (present_.erase(agent) == 0) continue;
    lost_.put(agent, now_ms);
    ++version_;
  }
}

void known_agents::handle_peer(const known_agents_summary& peer, std::int64_t now_ms) {
  if (peer.started_ms != 0 && peer.started_ms < started_ms_ && now_ms < started_ms_ + peer_adoption_period_ms) {
    // A peer that ran throughout this replica's downtime knows all lost agents, so its list replaces the stored one.
    if (peer.started_ms < stored_ms_ && peer.lost.size() < known_agents_summary::names_max) {
      for (const auto& agent : std::exchange(only_stored_, {})) erase(agent);
    }
    for (const auto& [agent, since_ms] : peer.lost) {
      const bool is_forgotten = std::ranges::count(forgotten_, agent, [](const auto& one) { return one.first; }) != 0;
      if (is_forgotten || present_.contains(agent) || lost_.get(agent) != nullptr) continue;
      set_lost(agent, std::clamp<std::int64_t>(since_ms, 0, now_ms));
    }
  }
  for (const auto& agent : peer.forgotten) {
    if (lost_.get(agent) != nullptr) erase(agent);
  }
}

void known_agents::forget(const std::string& agent, std::int64_t now_ms) {
  erase(agent);
  if (forgotten_.size() == known_agents_summary::names_max) forgotten_.erase(forgotten_.begin());
  forgotten_.emplace_back(agent, now_ms);
}

void known_agents::handle_tick(std::int64_t now_ms) {
  // Sweep once per interval. The second condition makes a sweep run immediately if the wall clock was set back.
  if (now_ms < next_sweep_ms_ && next_sweep_ms_ <= now_ms + sweep_interval_ms) return;
  next_sweep_ms_ = now_ms + sweep_interval_ms;
  const auto is_old = [&](std::int64_t time_ms) { return now_ms - time_ms >= forget_after_ms_; };
  for (const auto before = lost_; const auto& agent : before) {
    if (is_old(agent.value)) erase(agent.name);
  }
  version_ += std::erase_if(forgotten_, [&](const auto& entry) { return is_old(entry.second); });
}

std::set<std::string> known_agents::expected() const {
  auto out = only_stored_;
  std::erase_if(out, [this](const std::string& agent) { return !present_.contains(agent); });
  return out;
}

known_agents_summary known_agents::summary() const {
  known_agents_summary out{.started_ms = started_ms_};
  for (const auto& agent : lost_) {
    if (out.lost.size() == known_agents_summary::names_max) break;
    out.lost.emplace(agent.name, agent.value);
  }
  for (const auto& [agent, time_ms] : forgotten_) out.forgotten.push_back(agent);
  return out;
}

void known_agents::set_lost(const std::string& agent, std::int64_t since_ms) {
  erase(agent);
  if (present_.size() + lost_.size() < known_agents_max) lost_.put(agent, since_ms);
}

void known_agents::erase(const std::string& agent) {
  present_.erase(agent);
  only_stored_.erase(agent);
  lost_.erase(agent);
  ++version_;
}

}  // namespace muster::grid::services::agents
