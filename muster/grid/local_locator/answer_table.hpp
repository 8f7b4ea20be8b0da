#pragma once

#include <cstddef>
#include <list>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include "muster/grid/local_locator/ice_frames.hpp"
#include "muster/grid/node/protocol/envelope.hpp"

namespace muster::grid::local_locator {

/// An LRU cache of the replicas' last answers, for use while no replica is reachable. Sans-IO, and owned by one thread.
class answer_table {
 public:
  /// Loads the cache from `stored`, which is empty or holds an earlier result of `encode`.
  explicit answer_table(const node::envelope::opened& stored);
  answer_table(const answer_table&) = delete;
  answer_table& operator=(const answer_table&) = delete;

  /// Caches an answer. A user exception, or a reply with the null proxy or an empty list, removes the earlier answer.
  /// Other failures are ignored. Requests with different contexts count as different, because a filter may read the
  /// context.
  void note(const ice_request& request, const ice_answer& answer);
  void clear();
  /// Returns the cached reply (an Ice encapsulation) for the request, or null.
  [[nodiscard]] const bytes* find(const ice_request& request) const;

  /// Whether an answer has changed since the last `encode`.
  [[nodiscard]] bool has_changed() const noexcept { return has_changed_; }
  [[nodiscard]] bytes encode();

 private:
  using entry_list = std::list<std::pair<std::string, bytes>>;

  void put(std::string key, byte_view reply);
  void erase(entry_list::iterator entry);

  entry_list entries_;  ///< the oldest first
  std::unordered_map<std::string_view, entry_list::iterator> by_key_;
  std::size_t size_bytes_{0};
  bool has_changed_{false};
};

}  // namespace muster::grid::local_locator
