#pragma once

#include <list>
#include <map>
#include <string>
#include <string_view>

#include "muster/actor/kernel/block_cache.hpp"
#include "muster/actor/kernel/guarded.hpp"

namespace muster::actor_kernel {

/// The unanswered requests from other nodes that a graceful stop waits for; see `remote_target::handle_ref_received`.
/// Each entry is the path to which the request was sent. Thread-safe.
class owed_answers {
  using path_list = std::list<std::string, short_lived_allocator<std::string>>;

 public:
  using position = path_list::iterator;

  [[nodiscard]] position add(std::string_view path) {
    return paths_.with([&](path_list& paths) { return paths.emplace(paths.end(), path); });
  }
  void remove(position answered) noexcept {
    paths_.with([&](path_list& paths) { paths.erase(answered); });
  }
  [[nodiscard]] bool empty() const {
    return paths_.with([](const path_list& paths) { return paths.empty(); });
  }
  [[nodiscard]] std::map<std::string, std::size_t> count_by_path() const {
    std::map<std::string, std::size_t> counts;
    paths_.with([&](const path_list& paths) {
      for (const auto& path : paths) ++counts[path];
    });
    return counts;
  }

 private:
  guarded<path_list> paths_;
};

}  // namespace muster::actor_kernel
