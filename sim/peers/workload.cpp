#include "sim/peers/workload.hpp"

#include <array>
#include <string>
#include <utility>
#include <vector>

namespace muster::sim::peers {

void workload::begin() {
  is_active_ = true;
  schedule_next();
}

void workload::schedule_next() {
  const auto mean_ticks = static_cast<std::uint64_t>(run_.settings().call_interval.count());
  run_.clock().after(duration{static_cast<duration::rep>(mean_ticks / 4 + run_.random().below(mean_ticks * 3 / 2))},
                     [this] {
                       if (!is_active_) return;
                       schedule_next();
                       const node_index index = run_.random().below(run_.size());
                       for (std::size_t calls_left = 1 + run_.random().below(run_.settings().burst_max); calls_left > 0;
                            --calls_left) {
                         make_random_call(index);
                       }
                     });
}

any_key workload::random_key() { return any_key{key_of(run_.random().below(run_.settings().keys))}; }

gossip::entry workload::entry_of(std::uint64_t actor) {
  std::string path = fmt::format("/user/{}", actor);
  path.resize(std::max(path.size(), run_.settings().path_bytes), '-');
  // Vary the incarnation and the type, so that different entries can have the same path.
  return {gossip::shared_text{path}, /*incarnation=*/1 + run_.random().below(2),
          gossip::shared_text{run_.random().chance(1, 8) ? "sim.other" : "sim.message"}};
}

void workload::make_random_call(node_index index) {
  prng& random = run_.random();
  const call_weights& weights = run_.settings().calls;
  const any_key key = random_key();
  const std::uint64_t actor = random.below(run_.settings().actors);
  const subscriber_id subscriber{1 + actor};
  auto roll = random.below(weights.total());
  const auto is_drawn = [&](std::uint32_t call_weight) {
    const bool is_chosen = roll < call_weight;
    roll -= call_weight;  // Underflows only if `is_chosen`, and then `roll` is not used again.
    return is_chosen;
  };
  if (is_drawn(weights.add)) {
    run_.at(index).call([key, entry = entry_of(actor)](receptionist_driver& driver) { driver.add(key, entry); });
  } else if (is_drawn(weights.remove)) {
    run_.at(index).call([key, entry = entry_of(actor)](receptionist_driver& driver) { driver.remove(key, entry); });
  } else if (is_drawn(weights.stop_actor)) {
    stop_actor(index, actor);
  } else if (is_drawn(weights.subscribe)) {
    run_.at(index).call([key, subscriber](receptionist_driver& driver) { driver.subscribe(key, subscriber); });
  } else if (is_drawn(weights.unsubscribe)) {
    run_.at(index).call([key, subscriber](receptionist_driver& driver) { driver.unsubscribe(key, subscriber); });
  } else if (is_drawn(weights.find)) {
    run_.at(index).call([key](receptionist_driver& driver) { driver.find(key); });
  } else if (is_drawn(weights.tell)) {
    tell_random_actor(index);
  } else if (is_drawn(weights.watch)) {
    watch_random_actor(index);
  } else if (is_drawn(weights.unwatch)) {
    run_.at(index).unwatch();
  } else {
    // Each machine has `watchable` extra actors for other nodes to watch. Stop one of them.
    run_.at(index).stop_watchable(random.below(run_.settings().watchable));
  }
}

void workload::stop_actor(node_index index, std::uint64_t actor) {
  const std::string path = fmt::format("/user/{}", actor);
  run_.at(index).call([path, subscriber = subscriber_id{1 + actor}](receptionist_driver& driver) {
    std::vector<gossip::registration> owned;
    for (const auto& registration : driver.own_registrations()) {
      const auto path_text = registration.entry.path.view();
      // `entry_of` may have padded the path with '-'.
      if (path_text.substr(0, path.size()) == path &&
          (path_text.size() == path.size() || path_text[path.size()] == '-'))
        owned.push_back(registration);
    }
    for (const auto& registration : owned) driver.remove(any_key{registration.key}, registration.entry);
    driver.forget(subscriber);
  });
}

void workload::tell_random_actor(node_index from) {
  const node_index to = run_.random().below(run_.size());
  if (from == to || !run_.at(from).is_running() || !run_.at(to).is_running()) return;
  if (run_.random().chance(1, 2)) return run_.at(from).tell_by_listing(random_key());
  run_.at(from).tell(run_.at(to).core()->self());
}

void workload::watch_random_actor(node_index from) {
  constexpr std::size_t past_targets_max = 64;
  prng& random = run_.random();
  if (!past_targets_.empty() && random.chance(1, 4)) {
    run_.at(from).watch(past_targets_[random.below(past_targets_.size())]);
    return;
  }
  const node_index to = random.below(run_.size());
  if (from == to || !run_.at(to).is_running()) return;
  past_targets_.push_back(run_.at(to).watchable(random.below(run_.settings().watchable)));
  if (past_targets_.size() > past_targets_max) past_targets_.pop_front();
  run_.at(from).watch(past_targets_.back());
}

void workload::stop_all_watchable() {
  for (node_index i = 0; i < run_.size(); ++i) {
    for (std::size_t actor = 0; actor < run_.settings().watchable; ++actor) run_.at(i).stop_watchable(actor);
  }
}

void workload::withdraw_all(node_index index) {
  run_.at(index).call([](receptionist_driver& driver) {
    const auto registrations = driver.own_registrations();
    for (const auto& registration : registrations) driver.remove(any_key{registration.key}, registration.entry);
  });
}

void workload::reduce_registrations() {
  for (node_index i = 0; i < run_.size(); ++i) {
    withdraw_all(i);
    run_.at(i).call([](receptionist_driver& driver) {
      driver.add(any_key{key_of(0)},
                 {gossip::shared_text{"/user/0"}, /*incarnation=*/1, gossip::shared_text{"sim.message"}});
    });
  }
}

}  // namespace muster::sim::peers
