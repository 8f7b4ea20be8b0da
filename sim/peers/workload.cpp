#include "sim/peers/workload.hpp"

#include <array>
#include <string>
#include <utility>
#include <vector>

namespace muster::sim::peers {

void workload::begin() {
  active_ = true;
  schedule_next();
}

void workload::schedule_next() {
  const auto about = static_cast<std::uint64_t>(site_.settings().call_interval.count());
  site_.clock().after(duration{static_cast<duration::rep>(about / 4 + site_.random().below(about * 3 / 2))}, [this] {
    if (!active_) return;
    schedule_next();
    const node_index at = site_.random().below(site_.size());
    for (std::size_t left = 1 + site_.random().below(site_.settings().burst_max); left > 0; --left) call_some(at);
  });
}

any_key workload::some_key() { return any_key{key_of(site_.random().below(site_.settings().keys))}; }

gossip::entry workload::entry_of(std::uint64_t actor) {
  std::string path = fmt::format("/user/{}", actor);
  path.resize(std::max(path.size(), site_.settings().path_bytes), '-');
  // Vary the incarnation and the type, so that different entries can have the same path.
  return {gossip::shared_text{path}, 1 + site_.random().below(2),
          gossip::shared_text{site_.random().chance(1, 8) ? "sim.other" : "sim.message"}};
}

void workload::call_some(node_index at) {
  prng& random = site_.random();
  const call_weights& weights = site_.settings().calls;
  const any_key key = some_key();
  const std::uint64_t actor = random.below(site_.settings().actors);
  const subscriber_id subscriber{1 + actor};
  auto drawn = random.below(weights.total());
  const auto falls_to = [&](std::uint32_t share) {
    const bool chosen = drawn < share;
    drawn -= share;  // May wrap, but only after the choice is made.
    return chosen;
  };
  if (falls_to(weights.add)) {
    site_.at(at).call([key, entry = entry_of(actor)](receptionist_driver& driver) { driver.add(key, entry); });
  } else if (falls_to(weights.remove)) {
    site_.at(at).call([key, entry = entry_of(actor)](receptionist_driver& driver) { driver.remove(key, entry); });
  } else if (falls_to(weights.stop_actor)) {
    stop_actor(at, actor);
  } else if (falls_to(weights.subscribe)) {
    site_.at(at).call([key, subscriber](receptionist_driver& driver) { driver.subscribe(key, subscriber); });
  } else if (falls_to(weights.unsubscribe)) {
    site_.at(at).call([key, subscriber](receptionist_driver& driver) { driver.unsubscribe(key, subscriber); });
  } else if (falls_to(weights.find)) {
    site_.at(at).call([key](receptionist_driver& driver) { driver.find(key); });
  } else if (falls_to(weights.tell)) {
    tell_random_actor(at);
  } else if (falls_to(weights.watch)) {
    watch_random_actor(at);
  } else if (falls_to(weights.unwatch)) {
    site_.at(at).unwatch();
  } else {
    site_.at(at).stop_watchable(random.below(site_.settings().watchable));
  }
}

void workload::stop_actor(node_index at, std::uint64_t actor) {
  const std::string path = fmt::format("/user/{}", actor);
  site_.at(at).call([path, subscriber = subscriber_id{1 + actor}](receptionist_driver& driver) {
    std::vector<gossip::registration> owned;
    for (const auto& registration : driver.own()) {
      const auto path_text = registration.entry.path.view();
      if (path_text.substr(0, path.size()) == path &&
          (path_text.size() == path.size() || path_text[path.size()] == '-'))
        owned.push_back(registration);
    }
    for (const auto& registration : owned) driver.remove(any_key{registration.key}, registration.entry);
    driver.forget(subscriber);
  });
}

void workload::tell_random_actor(node_index from) {
  const node_index to = site_.random().below(site_.size());
  if (from == to || !site_.at(from).is_running() || !site_.at(to).is_running()) return;
  if (site_.random().chance(1, 2)) return site_.at(from).tell_by_listing(some_key());
  site_.at(from).tell(site_.at(to).core()->self());
}

void workload::watch_random_actor(node_index from) {
  constexpr std::size_t known_max = 64;
  prng& random = site_.random();
  if (!known_.empty() && random.chance(1, 4)) {
    site_.at(from).watch(known_[random.below(known_.size())]);
    return;
  }
  const node_index to = random.below(site_.size());
  if (from == to || !site_.at(to).is_running()) return;
  known_.push_back(site_.at(to).watchable(random.below(site_.settings().watchable)));
  if (known_.size() > known_max) known_.pop_front();
  site_.at(from).watch(known_.back());
}

void workload::stop_watched() {
  for (node_index i = 0; i < site_.size(); ++i) {
    for (std::size_t index = 0; index < site_.settings().watchable; ++index) site_.at(i).stop_watchable(index);
  }
}

void workload::withdraw_all(node_index at) {
  site_.at(at).call([](receptionist_driver& driver) {
    const auto own = driver.own();
    for (const auto& registration : own) driver.remove(any_key{registration.key}, registration.entry);
  });
}

void workload::make_room() {
  for (node_index i = 0; i < site_.size(); ++i) {
    withdraw_all(i);
    site_.at(i).call([](receptionist_driver& driver) {
      driver.add(any_key{key_of(0)}, {gossip::shared_text{"/user/0"}, 1, gossip::shared_text{"sim.message"}});
    });
  }
}

}  // namespace muster::sim::peers
