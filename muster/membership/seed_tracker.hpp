#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/membership/departed.hpp"
#include "muster/membership/lost_seeds.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/member_table.hpp"
#include "muster/membership/messages.hpp"
#include "muster/membership/options.hpp"
#include "muster/membership/seed_wait.hpp"

namespace muster::membership {

/// Decides to which addresses a participant sends a `hello`, and when, to join a cluster or to heal a partition. It
/// owns the seeds, the former members and the pending hellos. The caller sends the messages. Internal to this
/// directory.
class seed_tracker {
 public:
  /// A `hello` with the purpose `join` or `compare` that we have sent and that may still be answered.
  struct pending_hello {
    hello_purpose purpose{};
    std::string address;
    instant asked_at;
    bool was_alone{false};  ///< this process knew no other member when it sent the hello
  };

  struct join_round {
    std::vector<std::string> addresses;
    bool starts_cluster{false};  ///< after these hellos, this process starts a cluster instead of waiting for an answer
  };

  struct heal_target {
    std::string address;
    std::optional<search> sought;
  };

  seed_tracker(const options& options, const member_table& table, prng& random, instant now);

  [[nodiscard]] instant next_deadline() const noexcept {
    return std::min({next_join_, next_heal_, lost_seeds_.next_deadline()});
  }

  // --- joining ---
  void set_may_form_cluster(bool is_allowed) noexcept { may_form_cluster_ = is_allowed; }
  [[nodiscard]] bool may_form_cluster() const noexcept { return may_form_cluster_; }
  [[nodiscard]] bool is_join_due(instant now) const noexcept { return next_join_ <= now; }
  /// Returns the addresses to send a join request to. Schedules another round, unless this one starts a cluster. Call
  /// it only while joining.
  [[nodiscard]] join_round next_join_round(instant now);
  void stop_joining() noexcept { next_join_ = instant_never; }
  void handle_connection_accepted(std::string_view address, instant now);
  void handle_connection_refused(std::string_view address) { silent_seeds_.addresses.erase(std::string{address}); }
  /// Uses the member table that answers our join request to end or extend the wait for a running cluster (`seed_wait`).
  /// Unlike the other times in this class, `now` includes pauses of the process.
  void handle_join_table(std::span<const claim> table, instant now) { seed_wait_.handle_answer(table, now); }
  [[nodiscard]] const seed_wait& wait() const noexcept { return seed_wait_; }

  // --- pending hellos ---
  /// Records a hello that is about to be sent. Returns false if too many are pending; the caller must then not send it.
  [[nodiscard]] bool add_hello(std::uint64_t sequence, hello_purpose purpose, const std::string& address, instant now);
  [[nodiscard]] const pending_hello* find_hello(std::uint64_t sequence) const;
  /// Records which member has answered. The hello stays pending, because an answer may have several parts.
  void handle_answer(const pending_hello& pending, std::string_view member_address);
  /// Records that a hello was rejected, and removes it from the pending hellos.
  void handle_refused(const refused& answer);
  /// Records that one of our hellos has arrived at this process, which means that its address leads back to us.
  void handle_own_hello(std::uint64_t sequence);
  [[nodiscard]] std::set<std::string> contacted_non_members() const;
  void clear_hellos() noexcept { pending_hellos_.clear(); }

  // --- contacting seeds that are not reachable members; see `lost_seeds` ---
  void handle_connection_lost(std::string_view address, instant now) {
    lost_seeds_.handle_connection_lost(address, now);
  }
  void review_lost_seeds(instant now) { lost_seeds_.review(now); }
  [[nodiscard]] std::vector<std::string> take_due_lost_seeds(instant now) { return lost_seeds_.take_due(random_, now); }
  /// Drops the pending hellos to the seed at `address` that are older than `lost_seeds::call_lifetime`. They expire
  /// earlier than other hellos, because a lost seed is contacted often.
  void expire_hellos_to(std::string_view address, instant now);

  // --- healing partitions ---
  void schedule_heal(instant now);
  [[nodiscard]] bool is_heal_due(instant now) const noexcept { return next_heal_ <= now; }
  /// Remembers a removed member, which may still be alive behind a partition.
  void add_former_member(const member_ptr& member);
  [[nodiscard]] std::optional<heal_target> pick_former_member();
  /// Picks a random seed to contact in order to heal a partition. Returns nothing if that seed is already a member.
  [[nodiscard]] std::optional<heal_target> pick_seed();
  /// Builds the hashes with which the receiver of a hello can check that it belongs to our cluster. `lost` is the
  /// member that last had the receiver's address, or null.
  [[nodiscard]] search search_for(const member* lost) const;
  /// Whether the sender of a `search` belongs to this cluster. It does if this process knows or knew the sender or the
  /// member being sought, or if both processes have a configured seed in common.
  [[nodiscard]] bool is_related(const header& from, const search& sought, const departed& departed_members) const;

 private:
  struct seed {
    std::string address;
    bool is_self{false};
    /// A hello to this address has reached this process itself. The address may also lead to other processes.
    bool leads_to_self{false};
    bool is_configured{true};  ///< the operator configured this seed; false if it was added for a rejoin
  };

  struct join_retry {
    duration delay;
    std::uint32_t rounds{0};
  };

  /// The seeds that have accepted a connection while this participant joins, and have not answered.
  struct silent_seeds {
    std::set<std::string, std::less<>> addresses{};
    instant awaited_until;
  };

  const options& options_;
  const member_table& table_;
  prng& random_;
  instant next_join_{instant_never};
  instant next_heal_{instant_never};
  std::vector<seed> seeds_;
  join_retry join_retry_;
  silent_seeds silent_seeds_;
  bool may_form_cluster_{options_.may_form_cluster};
  seed_wait seed_wait_;
  lost_seeds lost_seeds_{table_};
  std::unordered_map<std::uint64_t, pending_hello> pending_hellos_;
  std::vector<member_ptr> former_members_;  // removed members
};

}  // namespace muster::membership
