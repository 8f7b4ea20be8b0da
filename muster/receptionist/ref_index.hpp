#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/receptionist/routing.hpp"

namespace muster::receptionist {

/// Consecutive actors of one node. It is never empty, and owns nothing.
template <typename T>
struct ref_run {
  std::span<const actor_ref<T>> refs;
  const std::uint64_t* seeds{nullptr};  ///< the `rendezvous_seed` of each ref
  std::size_t first{0};                 ///< the position of the first ref in its `ref_index`
};

/// A view of adjacent runs as one list of actors.
template <typename T>
struct ref_range {
  std::span<const ref_run<T>> runs;

  [[nodiscard]] std::size_t size() const noexcept {
    return runs.empty() ? 0 : runs.back().first + runs.back().refs.size() - runs.front().first;
  }
  [[nodiscard]] const actor_ref<T>& operator[](std::size_t index) const noexcept {
    const std::size_t position = runs.front().first + index;
    const ref_run<T>& run = *std::prev(std::ranges::upper_bound(runs, position, {}, &ref_run<T>::first));
    return run.refs[position - run.first];
  }
};

/// A list of actors that points to runs of refs instead of copying them. So after a change of a key, a new list costs
/// one entry for each run, and not one for each actor.
template <typename T>
class ref_index {
 public:
  /// Appends a run, whose refs must outlive the index. The runs of this node must be adjacent.
  void add(ref_run<T> run, bool is_local) {
    run.first = all().size();
    if (is_local && local_count_++ == 0) local_first_ = runs_.size();
    runs_.push_back(run);
  }

  [[nodiscard]] ref_range<T> all() const noexcept { return {runs_}; }
  [[nodiscard]] ref_range<T> local() const noexcept { return {std::span{runs_}.subspan(local_first_, local_count_)}; }

  const std::uint64_t number{next_list_number()};

 private:
  std::vector<ref_run<T>> runs_;
  std::size_t local_first_{0};
  std::size_t local_count_{0};
};

}  // namespace muster::receptionist
