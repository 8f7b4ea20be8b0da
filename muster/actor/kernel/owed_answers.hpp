#pragma once

#include <algorithm>
#include <list>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// The unanswered requests from other nodes that a graceful stop waits for; see `remote_target::handle_ref_received`.
/// A request is *open* until its deadline. Thread-safe.
class owed_answers {
  using request = std::pair<std::string, instant>;  // the path to which it was sent, and its deadline
  using request_list = std::list<request, short_lived_allocator<request>>;

 public:
  using position = request_list::iterator;

  [[nodiscard]] position add(std::string_view path, instant deadline) {
    return requests_.with([&](request_list& all) { return all.emplace(all.end(), path, deadline); });
  }
  void remove(position answered) noexcept {
    requests_.with([&](request_list& all) { all.erase(answered); });
  }
  /// True if no request is open at that time.
  [[nodiscard]] bool empty(instant now = instant::min()) const {
    const auto is_open = [&](const request& each) { return each.second > now; };
    return requests_.with([&](const request_list& all) { return std::ranges::none_of(all, is_open); });
  }
  [[nodiscard]] std::multiset<std::string> open_paths(instant now) const {
    std::multiset<std::string> paths;
    requests_.with([&](const request_list& all) {
      for (const auto& [path, deadline] : all) {
        if (deadline > now) paths.insert(path);
      }
    });
    return paths;
  }

 private:
  guarded<request_list> requests_;
};

}  // namespace muster::actor_kernel
