#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/dead_letters.hpp"
#include "muster/actor/kernel/request_record.hpp"
#include "muster/actor/remote.hpp"
#include "muster/base/event.hpp"
#include "muster/cluster/members.hpp"
#include "muster/cluster/registrations.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/cluster/wire/actor_messages.hpp"

namespace muster::cluster {

/// A frame to hand to the transport.
struct outgoing {
  std::string address;
  cluster::channel channel{};
  shared_frame content;
};

/// Tells the caller to start (`is_wanted`) or stop watching a local actor on behalf of other nodes. Report the actor's
/// end with `remote_actors::handle_local_ended`, immediately if the actor has already ended.
struct local_watch {
  actor_key target;
  bool is_wanted{true};
};

/// An outgoing actor message that was not delivered.
struct lost_message {
  actor_address to;
  dead_letter_reason reason{};
  std::string name{};  ///< the `message_name` of the message's type; empty if unknown
  /// The numbers of the asks that may be waiting for an answer to this message; used only if `request` is null.
  std::vector<std::uint64_t> asks{};
  actor_kernel::request_ptr request{};
  std::string cause{};  ///< why the receiving node has rejected the content; may be empty
};

[[nodiscard]] dead_letter_reason reason_of(delivery_failure failure) noexcept;

/// Reports that this node and a peer have agreed on a link, or that the peer's release is too old for one.
struct link_decision {
  actor_node node;
  bool is_refused{false};
};

/// An encoded `actor_envelope` to send over the link to a peer.
struct link_control {
  actor_node node;
  bytes envelope;
};

/// Summarises the actor messages that a link has carried since its last report.
struct link_traffic {
  std::uint64_t sent{0};
  std::uint64_t received{0};
  std::uint64_t undelivered{0};
  bool is_sending{false};    ///< some sent messages may not be acknowledged yet
  bool is_receiving{false};  ///< a part of a large message has arrived
  // These flags exclude answers to asks and link notices. The two flags for received messages cover only users'
  // messages, whereas the library's own one-way messages can set `has_sent_tell` too.
  bool has_sent_tell{false};
  bool has_received_tell{false};
  bool has_received_request{false};
};

struct member_link {
  actor_node node;
  std::string address;
};

/// The next steps for the caller of `node_core`, in the order of the fields. This order ensures that the actor system
/// learns this node's new incarnation before frames use it.
struct ready {
  std::optional<actor_node> new_identity;  ///< set at the start and after a rejoin; pass it to `actor_system::set_node`
  std::vector<outgoing> frames;
  std::vector<link_decision> link_decisions;
  std::vector<link_control> link_controls;
  std::vector<local_watch> watches;
  std::vector<death_watch> terminated;  ///< watches that have ended; each appears only once
  registration_update registrations;
  std::vector<member_event> events;
  /// The members that have just stopped answering this node, although they still answer others. If there are any,
  /// `members_changed` is set too.
  std::vector<member_link> broken_links;
  /// The result of `node_core::members()` has changed. Call that function only then, because it copies all members.
  bool members_changed{false};
  std::vector<event> log;
  /// The wait for the last actor messages (see `node_core::handle_drain`) is over, so this node can leave the cluster.
  bool is_drain_over{false};

  [[nodiscard]] bool empty() const noexcept {
    return !new_identity && frames.empty() && link_decisions.empty() && link_controls.empty() && watches.empty() &&
           terminated.empty() && registrations.empty() && events.empty() && !members_changed && log.empty() &&
           !is_drain_over;
  }
};

}  // namespace muster::cluster
