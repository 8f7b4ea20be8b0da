#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/prng.hpp"
#include "muster/base/result.hpp"
#include "muster/membership/member.hpp"
#include "muster/membership/options.hpp"
#include "muster/membership/ready.hpp"
#include "muster/membership/status.hpp"

namespace muster::membership {

/// One process's side of the membership protocol: SWIM with Lifeguard, as a sans-IO object. It is not thread-safe.
///
/// The owner passes inputs to `handle_*`, and gets the effects as data from `poll_ready`. After any inputs it runs:
///
///     for (auto effects = local.poll_ready(now()); !effects.empty(); effects = local.poll_ready(now())) {
///       send(effects.messages); publish(effects.events); if (effects.members_changed) show(local.members()); ...
///     }
///     wake_at(local.next_deadline());   // then handle_tick
///
/// A participant lasts for one *incarnation*: one stay of the process in the cluster. If the cluster removes the
/// process while it is alive, `poll_ready` reports `ready::rejoin`, and the owner makes a new participant.
///
/// Invariants:
/// - each incarnation is up, then alternately unreachable and reachable, then left or removed;
/// - no gossip brings a removed incarnation back within `options::removed_horizon`;
/// - no two members share a name or an address;
/// - the size of every message, table and list has an upper limit.
class participant {
 public:
  /// Creates a participant. `random` and `options.pool` must outlive the participant. Fails with `invalid_argument` for
  /// bad options.
  [[nodiscard]] static result<std::unique_ptr<participant>> make(options options, prng& random, instant now);
  ~participant();
  participant(const participant&) = delete;
  participant& operator=(const participant&) = delete;

  /// Handles a message from a peer. `authenticated_name` is the sender's name from its certificate, or empty if the
  /// transport has none. A message that claims another name is counted and dropped.
  void handle_message(byte_view content, std::string_view authenticated_name, instant now);
  /// Reports that the connection to a peer broke without a graceful close. Starts direct and indirect probes
  /// immediately.
  void handle_connection_lost(std::string_view address, instant now);
  /// Reports that the host of `address` refused a connection, so no process listens there. If all indirect probes are
  /// refused too, the member becomes unreachable immediately.
  void handle_connection_refused(std::string_view address, instant now);
  /// Reports that a process listens at `address`. If this participant is a seed and is still joining, it waits for that
  /// process to answer; see `options::silent_seed_timeout`.
  void handle_connection_accepted(std::string_view address, instant now);
  /// Sets whether this participant may start a new cluster. If it may not, it keeps contacting its seeds until one
  /// answers, and does not let another process join it in the meantime.
  void set_may_form_cluster(bool is_allowed) noexcept;
  /// Leaves gracefully: notifies other members, then reports `ready::left` within `options::leave_timeout`.
  void handle_leave(instant now);
  void handle_tick(instant now);

  /// Returns a message that introduces this participant to a member. Send it before any other traffic, because members
  /// drop traffic from non-members. The result is empty if the member has shown that it knows this participant.
  [[nodiscard]] bytes introduction_to(const member& target);

  [[nodiscard]] ready poll_ready(instant now);
  /// When to call `handle_tick` next; `instant_never` once this participant has ended.
  [[nodiscard]] instant next_deadline() const;
  /// With `keep_majority`, a participant *serves* (may do its work) only while a majority answers it. Returns the time
  /// at which it will stop serving if it gets no more input. Without `keep_majority`: `instant_never`.
  [[nodiscard]] instant serves_until(instant now) const;
  /// Returns the time until which at least `count` other members support this participant. A member gives support by
  /// answering this participant's ping, unless the answer says that this participant is unreachable. The support
  /// expires half of `options::majority_delay` after the ping was sent. Without `keep_majority`: `instant_never`.
  [[nodiscard]] instant supported_until(std::size_t count) const;

  [[nodiscard]] const member_ptr& self() const noexcept;
  /// A snapshot of the member list. The first call after a change builds a new one.
  [[nodiscard]] std::shared_ptr<const member_list> members() const;
  /// The current member with this name (`find_at`: at this address), or null.
  [[nodiscard]] member_ptr find(std::string_view name) const;
  [[nodiscard]] member_ptr find_at(std::string_view address) const;
  /// The state of exactly this incarnation. Empty if it is not a member.
  [[nodiscard]] std::optional<member_state> state_of(std::string_view name, incarnation number) const;
  /// Whether this incarnation is a member whose work may be taken over; see `ready::silenced`.
  [[nodiscard]] bool is_silenced(std::string_view name, incarnation number) const;
  /// Whether this incarnation has left or was removed within `options::removed_horizon`.
  [[nodiscard]] bool is_removed(std::string_view name, incarnation number) const;
  [[nodiscard]] membership::status status() const;

 private:
  class protocol;
  explicit participant(std::unique_ptr<protocol> impl) noexcept;

  std::unique_ptr<protocol> protocol_;
};

}  // namespace muster::membership
