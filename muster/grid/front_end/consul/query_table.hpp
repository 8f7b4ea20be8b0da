#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include "muster/base/prng.hpp"
#include "muster/grid/front_end/consul/query.hpp"
#include "muster/grid/front_end/consul/rotating_body.hpp"

namespace muster::grid::front_end::consul {

/// Answers reads, and holds blocking queries until their index changes. Answers are cached for up to a minute, and
/// shared by all callers. Owned by one strand.
class query_table {
 public:
  struct answer {
    std::shared_ptr<const std::string> body;
    std::uint64_t index{0};
    unsigned status{200};
    bool knows_master{false};
    decltype(written::header) header{};
  };
  struct caller {
    std::function<void(const result<answer>&)> respond;
    std::function<bool()> is_there;
  };
  using state_pointer = std::shared_ptr<const services::snapshot>;

  explicit query_table(const identity& self) : self_{self} {}

  /// Answers the query now, or holds it as a blocking query. Returns true if it is held.
  bool handle_query(query asked, caller from, const state_pointer& state, instant now);
  /// Answers the held queries that have new data or have timed out. Call it when the services have changed. Returns the
  /// deadline for the next call.
  [[nodiscard]] instant handle_turn(const state_pointer& state, instant now);
  /// Disables blocking: the next `handle_turn` answers all held queries, and new queries are answered at once.
  void stop_blocking() noexcept { blocks_ = false; }

 private:
  using waiter_id = std::pair<instant, std::uint64_t>;  ///< the deadline and a sequence number
  struct waiter {
    query asked;
    caller from;
    std::string service;  ///< in lower case; empty unless the query is for a single service
  };

  struct cached_answer {
    rotating_body body;
    std::uint64_t index{0};
    unsigned status{200};
    decltype(written::header) header{};
    std::optional<daemon::machine_position> origin{};
  };

  void follow(const state_pointer& state, instant now);
  void wake(const std::string& service);
  waiter take(waiter_id id);
  [[nodiscard]] std::uint64_t index_of(const query& asked) const;
  [[nodiscard]] std::optional<daemon::machine_position> origin_of(const std::string& near) const;
  /// Whether the query's index or hash shows that the caller already has the current answer.
  [[nodiscard]] bool is_known(const query& asked);
  [[nodiscard]] result<answer> answer_to(const query& asked);

  const identity& self_;
  prng random_{std::hash<std::string>{}(self_.name)};
  state_pointer state_{std::make_shared<services::snapshot>()};
  instant now_{};
  std::map<waiter_id, waiter> waiters_;
  std::map<std::string, std::set<waiter_id>> by_service_;
  bool blocks_{true};
  std::uint64_t last_number_{0};
  instant sweep_at_{};
  /// Until this time, blocking queries that watch all services are not woken. The delay grows with the size of their
  /// answers, so that they cannot occupy the whole thread.
  instant throttled_until_{};
  bool has_pending_change_{false};
  std::map<std::pair<std::string_view, selection>, cached_answer> cache_;
  std::size_t cache_bytes_{0};
  instant cache_expires_at_{};
};

}  // namespace muster::grid::front_end::consul
