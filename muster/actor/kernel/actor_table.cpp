#include "muster/actor/kernel/actor_table.hpp"

#include <algorithm>

namespace muster::actor_kernel {

cell* actor_table::shard::find(std::string_view path, actor_incarnation incarnation) const {
  for (auto [next, end] = by_path.equal_range(path); next != end; ++next) {
    cell& found = *next->second;
    if (incarnation == any_incarnation ? !found.life().is_superseded() : found.incarnation() == incarnation) {
      return &found;
    }
  }
  return nullptr;
}

void actor_table::shard::copy_observers(std::string_view path, std::vector<callback>& out) const {
  for (auto it = observers.lower_bound({path, 0}); it != observers.end() && it->first.first == path; ++it) {
    out.push_back(it->second);
  }
}

actor_table::add_outcome actor_table::add(const cell_ptr& added, std::vector<callback>& observers) {
  return shard_of(added->path()).with([&](shard& locked) {
    if (locked.rule > (added->tree_level() == cell::level::child ? admits::children : admits::all)) {
      return add_outcome::not_admitted;
    }
    if (added->has_chosen_name() && locked.find(added->path(), any_incarnation) != nullptr &&
        !added->life().is_superseded()) {
      return add_outcome::path_taken;
    }
    locked.by_path.emplace(added->path(), added);
    if (added->tree_level() == cell::level::user) ++locked.user_actor_count;
    locked.copy_observers(added->path(), observers);
    return add_outcome::added;
  });
}

void actor_table::remove(const cell& stopped) {
  std::vector<callback> observers;
  shard_of(stopped.path()).with([&](shard& locked) {
    const auto [first, last] = locked.by_path.equal_range(stopped.path());
    locked.by_path.erase(std::find_if(first, last, [&](const auto& entry) { return entry.second == &stopped; }));
    locked.copy_observers(stopped.path(), observers);
  });
  for (const auto& on_change : observers) on_change();
}

void actor_table::handle_user_actor_ended(const cell& stopped) {
  shard_of(stopped.path()).with([](shard& locked) { --locked.user_actor_count; });
}

void actor_table::admit_only(admits rule) {
  for (auto& each : shards_) each.with([&](shard& locked) { locked.rule = rule; });
}

void actor_table::add_observer(observer_key key, callback on_change) {
  shard_of(key.first).with([&](shard& locked) { locked.observers.emplace(key, std::move(on_change)); });
}

void actor_table::remove_observer(observer_key key) {
  // Return the extracted entry, so that its callback is destroyed outside the lock.
  (void)shard_of(key.first).with([&](shard& locked) { return locked.observers.extract(key); });
}

actor_table::cell_ptr actor_table::find(std::string_view path, actor_incarnation incarnation) const {
  return shard_of(path).with([&](const shard& locked) { return cell_ptr{locked.find(path, incarnation)}; });
}

bool actor_table::has_user_actors() const {
  return std::ranges::any_of(shards_, [](const auto& each) {
    return each.with([](const shard& locked) { return locked.user_actor_count != 0; });
  });
}

std::size_t actor_table::size() const {
  std::size_t sum = 0;
  for (const auto& each : shards_) sum += each.with([](const shard& locked) { return locked.by_path.size(); });
  return sum;
}

std::vector<actor_table::cell_ptr> actor_table::all(const std::function<bool(const cell&)>& matches) const {
  std::vector<cell_ptr> found;
  for (const auto& each : shards_) {
    each.with([&](const shard& locked) {
      for (const auto& [path, actor] : locked.by_path) {
        if (matches(*actor)) found.push_back(actor);
      }
    });
  }
  std::ranges::sort(found, {}, [](const cell_ptr& actor) { return actor->incarnation(); });
  return found;
}

void actor_table::for_each(const std::function<void(cell&)>& visit) const {
  // Visit the actors in slices, because holding a shard's lock for long would block the spawns there.
  constexpr std::size_t slice_size = 1024;
  std::vector<cell_ptr> slice;
  for (const auto& each : shards_) {
    std::size_t bucket = 0;
    do {
      slice.clear();
      each.with([&](const shard& locked) {
        for (; bucket < locked.by_path.bucket_count() && slice.size() < slice_size; ++bucket) {
          std::for_each(locked.by_path.begin(bucket), locked.by_path.end(bucket),
                        [&](const auto& entry) { slice.push_back(entry.second); });
        }
      });
      for (const auto& actor : slice) visit(*actor);
    } while (!slice.empty());
  }
}

}  // namespace muster::actor_kernel
