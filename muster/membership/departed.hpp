#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "muster/base/instant.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/messages.hpp"

namespace muster::membership {

/// Remembers the members that have left the cluster or were removed, by name and incarnation, so that stale gossip
/// cannot bring them back. Each record expires. When the list is full, the record closest to expiry is dropped.
/// Internal to this directory.
class departed {
 public:
  struct record {
    member_ptr member;
    claim_state state{claim_state::removed};
    instant forget_at{};
    std::optional<instant> notified_at;  ///< when we last told the member that it has been removed
  };

  explicit departed(std::size_t count_max) : count_max_{count_max} {}

  /// Records a member that has left or was removed. Does nothing if the incarnation is already recorded.
  void add(member_ptr member, claim_state state, instant forget_at);
  [[nodiscard]] record* find(std::string_view name, incarnation number);
  [[nodiscard]] const record* find(std::string_view name, incarnation number) const;

  void expire(instant now);
  [[nodiscard]] instant next_expiry() const;
  [[nodiscard]] std::size_t size() const noexcept { return records_.size(); }

  template <typename Visit>
  void for_each(const Visit& visit) const {
    for (const auto& [key, record] : records_) {
      visit(record);
    }
  }

 private:
  using record_map = std::unordered_multimap<std::uint64_t, record>;

  void forget_earliest();

  std::size_t count_max_;
  record_map records_;
  // The key is (`forget_at`, insertion number), so records that expire at the same time have a deterministic order.
  // The values are pointers, because iterators would not survive a rehash of `records_`.
  std::map<std::pair<instant, std::uint64_t>, const record*> by_expiry_;
  std::uint64_t insertion_count_{0};
};

}  // namespace muster::membership
