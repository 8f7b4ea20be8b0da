#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <unordered_map>

#include "muster/membership/member.hpp"

namespace muster::membership {

/// Saves memory in a large simulation, where many cluster nodes run in one process: their member tables share one
/// `member` object for each member. Not thread-safe.
class member_pool {
 public:
  /// Returns the member with exactly these values, creating it if necessary.
  [[nodiscard]] member_ptr share(std::string_view name, incarnation number, std::string_view address, byte_view meta);

  /// The number of pooled members, including unused ones that have not been purged yet.
  [[nodiscard]] std::size_t size() const noexcept { return members_.size(); }

 private:
  void purge_expired();

  std::unordered_multimap<std::uint64_t, std::weak_ptr<const member>> members_;
  std::size_t purge_threshold_{1024};
};

}  // namespace muster::membership
