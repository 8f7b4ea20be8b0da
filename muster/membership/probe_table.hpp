#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "muster/base/instant.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/member_table.hpp"
#include "muster/membership/messages.hpp"
#include "muster/membership/options.hpp"
#include "muster/membership/ready.hpp"

namespace muster::membership {

/// Tracks a participant's pending probes and link checks, and chooses the members to probe next. The caller sends the
/// messages and sets the timeouts. A member is the target of at most one `probe`. Internal to this directory.
class probe_table {
 public:
  using slot = member_table::slot;

  /// A member that was asked to probe a target for us (an indirect probe). Two values of `reply` report a refused
  /// connection:
  /// - `refused`: the target's host refused the relay, which takes that as proof that the target has exited;
  /// - `relay_down`: the relay's host refused us.
  struct relay {
    enum class answer : std::uint8_t { waiting, nacked, refused, relay_down };

    member_ptr member;
    answer reply{answer::waiting};
  };

  /// One probe under way.
  struct probe {
    std::uint64_t sequence{0};
    member_ptr target;
    bool is_hello{false};          ///< sends `hello`, not `ping`, because the target may not know us yet
    bool is_challenge{false};      ///< the probe carries a suspicion for the target to refute
    bool asked_relays{false};      ///< indirect probes were requested
    bool refused{false};           ///< our own connection to the target was refused
    bool trusts_refusal{false};    ///< whether a refused connection proves that the target has exited
    std::uint8_t resend_count{0};  ///< resends after a broken connection
    std::vector<relay> relays{};

    /// Returns how many of the members that were asked for an indirect probe are in the state `reply`.
    [[nodiscard]] std::size_t count(relay::answer reply) const;
  };

  /// A probe on behalf of another member.
  struct relayed_probe {
    member_ptr asker;
    std::uint64_t asker_sequence{0};
    member_ptr target;
  };

  probe_table(const options& options, const member_table& table) : options_{options}, table_{table} {}

  [[nodiscard]] instant next_deadline() const noexcept { return std::min(next_probe_, next_challenge_); }
  /// Drops all probes and link checks under way.
  void clear();

  // --- choosing targets ---
  void schedule_probe(instant deadline) noexcept { next_probe_ = deadline; }
  [[nodiscard]] bool is_probe_due(instant now) const noexcept { return next_probe_ <= now; }
  /// On every second call, returns the member to probe: the next reachable one after this process, on a ring ordered by
  /// `member::key`. The other calls return `none`, and the caller then probes in random order.
  [[nodiscard]] slot take_ring_turn();
  void add_to_ring(slot index);
  void remove_from_ring(slot index) noexcept;
  /// Queues a member that must prove that it is alive. The local table lists it as alive, but a table received from
  /// another member lists it as suspect or unreachable.
  void challenge(const member_ptr& member, instant now);
  [[nodiscard]] bool is_challenge_due(instant now) const noexcept { return next_challenge_ <= now; }
  /// Returns the next batch of members that `challenge` has queued for a probe, skipping those that are no longer
  /// alive.
  [[nodiscard]] std::vector<slot> take_challenged(instant now);

  // --- our own probes ---
  void add(probe started);
  [[nodiscard]] probe& at(std::uint64_t sequence) { return probes_.at(sequence); }
  [[nodiscard]] probe* find(std::uint64_t sequence);
  [[nodiscard]] probe* find(const member_ptr& target);
  /// Ends the probe, if it is still under way.
  std::optional<probe> take(std::uint64_t sequence);
  void handle_nack(const member& from, const nack& nack);
  /// Records that the member at `address` has refused our connection. Returns the sequence numbers of the probes that
  /// were waiting for that member's indirect probe.
  [[nodiscard]] std::vector<std::uint64_t> mark_relay_down(std::string_view address);

  // --- probes on behalf of other members ---
  [[nodiscard]] bool can_relay() const noexcept { return relayed_probes_.size() < relayed_probes_max; }
  void add_relayed(std::uint64_t sequence, relayed_probe relayed) {
    relayed_probes_.emplace(sequence, std::move(relayed));
  }
  [[nodiscard]] const relayed_probe* find_relayed(std::uint64_t sequence) const;
  [[nodiscard]] std::vector<std::uint64_t> relayed_to(std::string_view address) const;
  void end_relayed(std::uint64_t sequence) { relayed_probes_.erase(sequence); }

  // --- link checks: a ping is due every `options::probe_timeout` ---
  /// Starts to test the direct link to a member. Returns false if this link is already being tested.
  [[nodiscard]] bool begin_link_check(slot index, const member_ptr& target, instant now);
  /// Continues to test the direct link to a member. Returns the member if a ping is due, and otherwise null. Appends to
  /// `changes` when the link starts to count as broken.
  [[nodiscard]] member_ptr continue_link_check(slot index, instant now, std::vector<link_change>& changes);
  /// Stops checking the direct link to a member. If the link was reported as broken, appends its recovery to `changes`.
  void end_link_check(slot index, std::vector<link_change>& changes);

 private:
  static constexpr slot none = member_table::none;
  static constexpr std::size_t relayed_probes_max = 1024;  // beyond this, a `ping_request` gets a `nack`

  /// Tests the direct link to a member that has answered a probe only through a relay. The member gets direct pings
  /// until it answers one.
  struct link_check {
    member_ptr target;
    instant began_at;
    instant next_ping_at;
    bool is_broken{false};  ///< the link has been reported as broken in `ready::links`
  };

  void consider_as_ring_successor(slot index);

  const options& options_;
  const member_table& table_;
  instant next_probe_{instant_never};
  instant next_challenge_{instant_never};
  slot ring_successor_{none};          // the next reachable member in key order; `none` until looked up
  bool is_ring_successor_turn_{true};  // whether the next probe goes to `ring_successor_`
  std::unordered_map<std::uint64_t, probe> probes_;
  std::unordered_map<const member*, std::uint64_t> probe_by_target_;
  std::unordered_map<std::uint64_t, relayed_probe> relayed_probes_;
  std::unordered_map<slot, link_check> link_checks_;
  std::vector<member_ptr> challenged_;  // members that a peer's table lists as suspect or unreachable
};

}  // namespace muster::membership
