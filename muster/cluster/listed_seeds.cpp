#include "muster/cluster/listed_seeds.hpp"

#include <algorithm>
#include <utility>

namespace muster::cluster {

result<std::string> listed_seeds::start(std::shared_ptr<transport_receiver> receiver) {
  auto address = inner_->start(receiver);
  if (!address) return address;
  state_.with([&](state& now) {
    now.own_address = *address;
    now.receiver = std::move(receiver);
    now.last_target = *address;  // start the rotation at this node's address, so that nodes pick different targets
  });
  return address;
}

void listed_seeds::stop() {
  const auto receiver = state_.with([](state& now) { return std::exchange(now.receiver, nullptr); });
  inner_->stop();
}

void listed_seeds::expect(const std::string& address, std::string_view name) {
  if (name.empty()) {
    state_.with([&](state& now) { now.members.erase(address); });
  } else {
    auto names = source_.names_of(address);
    state_.with([&](state& now) { now.members[address] = std::move(names); });
  }
  inner_->expect(address, name);
}

send_outcome listed_seeds::send_to_listed(channel channel, const shared_frame& frame) {
  const auto [own_address, receiver] =
      state_.with([](const state& now) { return std::pair{now.own_address, now.receiver}; });
  if (!receiver) return send_outcome::accepted;
  const auto list = source_.list(own_address);
  std::set<std::string> others{list.begin(), list.end()};
  if (others.erase(own_address) != 0) receiver->handle_frame(*frame, /*authenticated_name=*/{});
  const auto next = state_.with([&](state& now) { return plan_round(now, std::move(others)); });
  for (const auto& address : next.finished) inner_->disconnect(address);
  // Ignore it if the transport refuses a frame, because the node calls its seeds again later.
  for (const auto& address : next.targets) (void)inner_->send(address, channel, frame);
  return send_outcome::accepted;
}

listed_seeds::round listed_seeds::plan_round(state& now, std::set<std::string> non_members) {
  for (const auto& [address, names] : now.members) {
    now.called.erase(address);  // stop tracking members, because the node itself closes the connections to them
    for (const auto& name : names) non_members.erase(name);
  }
  round out;
  std::ranges::set_difference(now.called, non_members, std::back_inserter(out.finished));
  for (const auto& address : out.finished) now.called.erase(address);
  while (out.targets.size() < std::min(targets_max, non_members.size())) {
    const auto next = non_members.upper_bound(now.last_target);
    now.last_target = next != non_members.end() ? *next : *non_members.begin();
    now.called.insert(out.targets.emplace_back(now.last_target));
  }
  return out;
}

}  // namespace muster::cluster
