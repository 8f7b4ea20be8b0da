#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "muster/cluster/core/node_core.hpp"
#include "muster/testing/scheduler.hpp"
#include "sim/peers/ledger.hpp"
#include "sim/peers/listing_checker.hpp"
#include "sim/peers/message_checker.hpp"
#include "sim/peers/scenario.hpp"
#include "sim/peers/watch_checker.hpp"

namespace muster::sim::peers {

/// Checks each node's state and effects after every *turn*, in which the node handles one batch of inputs. An *origin*
/// is a node incarnation that has registrations. An origin's version counts its additions and removals. The checker
/// trusts a node to report which version of each origin it has, and verifies these rules:
///
/// 1. A node shows exactly the registrations that the origin had at the reported version, or a subset if they exceed a
///    size limit. The reported version never decreases, and never exceeds the origin's latest version.
/// 2. Only members have visible registrations. When an incarnation departs or is replaced, its registrations vanish in
///    the same turn. Neither the registrations nor the incarnation return within half of `removed_horizon`, the time
///    for which a node remembers a removed incarnation.
/// 3. A vanished registration returns only if its origin registers it again.
/// 4. Each incarnation is up, then alternately unreachable and reachable, then left or removed. The member list and the
///    `registration_update` agree with these events.
/// 5. An actor message is delivered at most once, in order, to the intended incarnation.
/// 6. Frames, members, registrations and remembered removals stay within their bounds.
/// 7. Listings are correct: listing_checker.hpp.
/// 8. Watches are correct: watch_checker.hpp.
/// 9. Each incarnation is reported with its real address.
/// 10. Messages arrive if a listing shows their receiver as reachable: message_checker.hpp.
class checker {
 public:
  checker(const scenario& settings, const scheduler& clock)
      : settings_{settings},
        clock_{clock},
        watches_{settings, clock, [this](node_index index, std::string text) { on_violation(index, std::move(text)); }},
        messages_{settings, clock,
                  [this](node_index index, std::string text) { on_violation(index, std::move(text)); }},
        views_(settings.nodes) {}
  checker(const checker&) = delete;
  checker& operator=(const checker&) = delete;
  ~checker() = default;

  void on_started(node_index index, const cluster::node_core& core);
  /// The node has just added or removed one of its own registrations.
  void on_operation(node_index index, const cluster::node_core& core, const gossip::registration& registration,
                    bool removes);
  void on_turn(node_index index, const cluster::node_core& core, const cluster::ready& effects);
  /// A watch got `terminated` in the turn that `on_turn` has just checked.
  void on_terminated(node_index index, const cluster::node_core& core, watch_number number);
  void on_ended(node_index index);
  /// Records that `from` sends its next message to an actor of `to`. Returns the number for that message.
  [[nodiscard]] std::uint64_t on_tell(const cluster::node_core& from, const actor_node& to);
  /// A link has delivered a message, whose content is the number that `on_tell` returned.
  void on_delivered(node_index index, const actor_node& from, byte_view content);
  /// The sender's receptionist lists `to` as reachable, and the link loses nothing. So message `number` should arrive.
  void on_tell_by_listing(node_index index, std::uint64_t number, const actor_address& to);
  void on_violation(node_index index, std::string text);

  /// Describes the first violation; empty if there is none.
  [[nodiscard]] const std::string& violation() const noexcept { return violation_; }
  /// The listing checker of the process on the simulated machine `index`.
  [[nodiscard]] listing_checker& listings(node_index index) { return *views_[index].listings; }
  [[nodiscard]] std::uint64_t listings_sent() const noexcept;
  /// The address of a current or past incarnation.
  [[nodiscard]] const std::string& address_of(const actor_node& node) const { return addresses_.at(node); }
  [[nodiscard]] watch_checker& watches() noexcept { return watches_; }
  [[nodiscard]] message_checker& messages() noexcept { return messages_; }
  /// How often each `situation` occurred.
  [[nodiscard]] const std::vector<std::uint64_t>& coverage() const noexcept { return coverage_; }

  /// Each situation must occur in at least one simulated run. Otherwise some rules go untested.
  enum class situation : std::uint8_t {
    up,
    unreachable,
    reachable,
    left,
    removed,
    came_back,        ///< a node rejoined under a new incarnation
    ended_by_others,  ///< a node stopped because it lacked a majority or a later incarnation replaced it
    whole_installed,  ///< a node installed all registrations of an origin in one step
    in_chunks,        ///< a node sent a gossip `chunk`
    gap,              ///< a node saw a gap in an origin's versions
    left_out,         ///< a node omitted registrations because of a size limit
    message_delivered,
    told_by_listing,  ///< a message was sent to an actor listed as reachable, so it must arrive
    actor_ended,      ///< a watched actor has stopped
    actor_lost,       ///< a watched actor's node is gone
    watch_given_up,   ///< a watch timed out because the actor's node never became known as a member
  };
  static constexpr std::size_t situation_count = 16;
  void record(situation kind) { ++coverage_[static_cast<std::size_t>(kind)]; }

 private:
  struct member_view {
    std::uint64_t incarnation{0};
    bool is_reachable{true};
    instant since{};  ///< when the member came up or `is_reachable` last changed
  };
  struct origin_view {
    gossip::version version;
    std::uint64_t sum{0};  ///< the sum of the hashes of `visible`
    std::set<gossip::registration> visible;
    std::map<gossip::registration, gossip::version> vanished;  ///< the origin's version when each vanished
  };
  /// The state of one process, derived from its effects.
  struct view {
    std::string name;
    actor_node self;
    cluster::phase phase{cluster::phase::joining};
    std::map<std::string, member_view> members;
    /// The incarnations that have departed since this node's last rejoin.
    std::map<std::string, std::set<std::uint64_t>> gone;
    /// The members that this node had when it last rejoined. As an exception to rule 2, each of them may depart
    /// once and then return with the same incarnation.
    std::map<std::string, std::uint64_t> members_at_rejoin;
    std::set<actor_node> just_gone;  ///< the members that departed in this turn
    /// The members that came up in this turn. A watch on an actor of such a member may have timed out earlier in the
    /// turn, while the member was still unknown.
    std::set<actor_node> just_up;
    std::map<gossip::origin_id, origin_view> origins;
    std::uint64_t root_hash{0};  ///< the node's hash of all origins' versions, as of the last check
    /// The sum of the hashes of the visible remote registrations. `listings` must arrive at the same sum.
    std::uint64_t remote_sum{0};
    std::map<actor_node, std::uint64_t> delivered;  ///< the number of each sender's last delivered message
    gossip::counters counters;
    std::unique_ptr<listing_checker> listings;
  };

  template <typename... Args>
  void require(bool condition, const view& state, fmt::format_string<Args...> format, Args&&... args) {
    if (!condition && violation_.empty()) {
      violation_ = fmt::format("{}: {}", state.name, fmt::format(format, std::forward<Args>(args)...));
    }
  }

  void check_incarnation(view& state, const cluster::node_core& core, const cluster::ready& effects);
  void check_members(view& state, const cluster::node_core& core, const cluster::ready& effects);
  void apply_event(view& state, const cluster::member_event& event);
  /// Tells `message_checker` which nodes were declared unreachable or removed. After a fault, `message_checker` allows
  /// such nodes to lose messages.
  void report_declared_down(node_index index, const cluster::node_core& core, const cluster::ready& effects);
  void check_reachability(view& state, const cluster::node_core& core, const cluster::ready& effects);
  void check_changes(view& state, const cluster::node_core& core, const cluster::registration_update& update);
  void apply_change(view& state, const gossip::change& change);
  void check_origins(view& state, const cluster::node_core& core);
  void check_origin(view& state, const cluster::node_core& core, const gossip::origin_status& status);
  void check_reappearances(view& state, const cluster::registration_update& update);
  void check_frames(view& state, const cluster::ready& effects);
  void check_bounds(view& state, const cluster::node_core& core);
  void record_coverage(view& state, const cluster::node_core& core, const cluster::ready& effects);
  /// Whether any node with a higher incarnation has used the address of `node`, and has thus replaced `node`.
  [[nodiscard]] bool has_successor_at_address(const actor_node& node) const;
  /// Whether this incarnation departed so long ago that it may return.
  [[nodiscard]] bool is_past_horizon(const std::string& name, std::uint64_t incarnation) const;

  const scenario& settings_;
  const scheduler& clock_;
  watch_checker watches_;
  message_checker messages_;
  ledger ledger_;
  std::map<actor_node, std::string> addresses_;  ///< the address of every incarnation so far
  std::vector<view> views_;
  /// For each sender, the intended receiver of each of its messages. Message 1 is at index 0.
  std::map<actor_node, std::vector<actor_node>> receivers_;
  std::uint64_t past_listings_sent_{0};  ///< by processes that have ended
  std::vector<std::uint64_t> coverage_ = std::vector<std::uint64_t>(situation_count);
  std::string violation_;
};

[[nodiscard]] std::string_view to_string(checker::situation kind) noexcept;

}  // namespace muster::sim::peers
