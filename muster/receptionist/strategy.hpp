#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <span>
#include <vector>

#include "muster/base/prng.hpp"
#include "muster/gossip/stable_hash.hpp"
#include "muster/receptionist/listing.hpp"
#include "muster/receptionist/ref_index.hpp"
#include "muster/receptionist/routing.hpp"

namespace muster::receptionist {

/// Applies the strategy `among` to the local actors in `refs`, or to all if there is no local one.
template <typename T, typename Strategy>
[[nodiscard]] std::size_t choose_local(const Strategy& among, std::span<const actor_ref<T>> refs, const T& message) {
  std::vector<actor_ref<T>> local;
  std::ranges::copy_if(refs, std::back_inserter(local), [](const any_ref& ref) { return !ref.is_remote(); });
  if (local.empty()) return among(refs, message);
  return static_cast<std::size_t>(std::ranges::find(refs, ref_at(local, among(local, message))) - refs.begin());
}

/// A built-in routing strategy: round robin, random or by hash, optionally with a preference for local actors. A router
/// recognises it, and lets it choose from a `ref_index`, so that no list of all actors is needed. Thread-safe.
template <typename T>
struct built_in_strategy {
  turn_counter counter{};  ///< the next turn of a round robin, or the next seed of a random choice
  bool is_random{false};
  std::function<std::uint64_t(const T&)> hash_of{};  ///< set instead of `counter` for `by_hash`
  bool prefers_local{false};

  /// Chooses from a plain list, for a custom strategy that builds on this one.
  std::size_t operator()(std::span<const actor_ref<T>> refs, const T& message) const {
    if (refs.empty()) {
      throw refused{
          {errc::invalid_argument,
           "a routing strategy was called with an empty list of actors; pass it at least one actor to choose from"}};
    }
    if (prefers_local) return choose_local(built_in_strategy{counter, is_random, hash_of}, refs, message);
    if (!hash_of) return draw(refs.size());
    std::vector<std::uint64_t> ranks(refs.size(), hash_of(message));
    for (std::size_t i = 0; i < refs.size(); ++i) ranks[i] = rendezvous_rank(ranks[i], refs[i].address());
    return static_cast<std::size_t>(std::ranges::max_element(ranks) - ranks.begin());
  }

  /// Chooses one of the actors for which `skips` returns false. Returns null if there is none.
  template <typename Skips>
  [[nodiscard]] const actor_ref<T>* choose(const ref_index<T>& actors, const T& message, const Skips& skips) const {
    const auto among = [&](ref_range<T> range) {
      return range.runs.empty() ? nullptr : hash_of ? highest(range, hash_of(message), skips) : next(range, skips);
    };
    const actor_ref<T>* const local = prefers_local ? among(actors.local()) : nullptr;
    return local != nullptr ? local : among(actors.all());
  }

 private:
  [[nodiscard]] std::size_t draw(std::size_t count) const {
    const std::size_t number = counter->fetch_add(1, std::memory_order_relaxed);
    return is_random ? static_cast<std::size_t>(prng{number}.below(count)) : number % count;
  }

  template <typename Skips>
  [[nodiscard]] const actor_ref<T>* next(ref_range<T> range, const Skips& skips) const {
    const std::size_t count = range.size();
    const std::size_t first = draw(count);
    if (const auto& drawn = range[first]; !skips(drawn)) return &drawn;
    for (std::size_t i = 1; i < count; ++i) {
      const auto& neighbour = range[(first + i) % count];
      if (skips(neighbour)) continue;
      // Prefer to draw again, because this neighbour would otherwise get the share of the skipped actors too.
      for (std::size_t draws = 0; draws < count; ++draws) {
        if (const auto& drawn = range[draw(count)]; !skips(drawn)) return &drawn;
      }
      return &neighbour;
    }
    // Give the turn back. If each message took two turns, a round robin could miss every other actor.
    counter->fetch_sub(1, std::memory_order_relaxed);
    return nullptr;
  }

  template <typename Skips>
  [[nodiscard]] static const actor_ref<T>* highest(ref_range<T> range, std::uint64_t hash, const Skips& skips) {
    const actor_ref<T>* best = nullptr;
    std::uint64_t best_rank = 0;
    for (const ref_run<T>& run : range.runs) {
      for (std::size_t i = 0; i < run.refs.size(); ++i) {
        const std::uint64_t rank = gossip::mixed(hash ^ run.seeds[i]);
        if ((rank <= best_rank && best != nullptr) || skips(run.refs[i])) continue;
        best_rank = rank;
        best = &run.refs[i];
      }
    }
    return best;
  }
};

}  // namespace muster::receptionist
