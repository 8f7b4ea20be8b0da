#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>

#include "muster/actor/executor.hpp"

namespace muster::os {

/// The turns that wait for one worker, and the order in which they start. Not thread-safe.
///
/// The queue is first in, first out, with one exception. In that order a tree of actors would grow breadth first, and
/// all its actors would be alive at once. So while many new actors wait, the newest starts in place of the oldest if
/// it was spawned in another actor's first turn. New actors only swap places among themselves, and never delay other
/// turns.
///
/// `runnable::spawn_depth` is 0 unless a turn is an actor's first. Then it is `depth_below` that of the spawning turn.
class run_queue {
 public:
  /// A deeper actor counts as the root of a new tree, and waits for the older actors. Otherwise an endless line of
  /// actors that each spawn some work and a successor would pile that work up.
  static constexpr std::uint8_t depth_max = 64;
  [[nodiscard]] static constexpr std::uint8_t depth_below(std::uint8_t depth) noexcept {
    return static_cast<std::uint8_t>(depth % depth_max + 1);
  }
  [[nodiscard]] static bool is_in_tree(const runnable& turn) noexcept { return turn.spawn_depth > 1; }
  /// New actors start in the order of their spawning as long as no more than this many wait.
  static constexpr std::size_t in_order_max = 32;
  /// How often in a row newer actors may start in place of the oldest new actor. This keeps a large tree from
  /// starving it.
  static constexpr std::size_t passed_over_max = 1024;

  [[nodiscard]] std::size_t size() const noexcept { return places_.size(); }

  void push(runnable& turn) {
    if (turn.spawn_depth != 0) new_actors_.push_back(&turn);
    places_.push_back(turn.spawn_depth == 0 ? &turn : nullptr);
  }
  /// Adds turns of another queue, oldest first. Their new actors count as older than those here, so that they do not
  /// interrupt the branch of a tree that is growing.
  void adopt(std::span<runnable* const> turns) {
    for (runnable* const turn : turns) places_.push_back(turn->spawn_depth == 0 ? turn : nullptr);
    for (auto turn = turns.rbegin(); turn != turns.rend(); ++turn) {
      if ((*turn)->spawn_depth != 0) new_actors_.push_front(*turn);
    }
  }
  /// Removes the turn that starts next. The queue must not be empty.
  [[nodiscard]] runnable& pop() noexcept {
    if (places_.front() != nullptr || new_actors_.size() <= in_order_max || !is_in_tree(*new_actors_.back()) ||
        passed_over_ == passed_over_max) {
      return pop_oldest();
    }
    ++passed_over_;
    runnable& newest = *new_actors_.back();
    new_actors_.pop_back();
    places_.pop_front();
    return newest;
  }
  /// Removes the turn in the first place, or the oldest new actor if that place is for a new actor. In a tree of
  /// actors, the oldest has the most work below it. The queue must not be empty.
  [[nodiscard]] runnable& pop_oldest() noexcept {
    runnable* oldest = places_.front();
    places_.pop_front();
    if (oldest != nullptr) return *oldest;
    passed_over_ = 0;
    oldest = new_actors_.front();
    new_actors_.pop_front();
    return *oldest;
  }
  /// The number of calls of `pop_oldest` that take about half of the work, but at most `count_max`. That is half of the
  /// turns, but only half of the oldest level of new actors, because that level holds nearly all the work of a tree.
  [[nodiscard]] std::size_t half(std::size_t count_max) const noexcept {
    std::size_t level = 0;
    while (level < std::min(new_actors_.size(), 2 * count_max) &&
           new_actors_[level]->spawn_depth == new_actors_.front()->spawn_depth) {
      ++level;
    }
    std::size_t count = 0;
    for (std::size_t new_left = (level + 1) / 2; count < std::min((size() + 1) / 2, count_max); ++count) {
      if (places_[count] == nullptr && new_left-- == 0) break;
    }
    return count;
  }

 private:
  std::deque<runnable*> places_;  // null is a place for one of `new_actors_`
  std::deque<runnable*> new_actors_;
  std::size_t passed_over_{0};
};

}  // namespace muster::os
