#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "muster/actor/actor_address.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/guarded.hpp"
#include "muster/actor/kernel/wait_key.hpp"
#include "muster/cluster/core/ready.hpp"
#include "muster/cluster/messaging/guest_quota.hpp"
#include "muster/cluster/node_names.hpp"
#include "muster/cluster/transport.hpp"
#include "muster/links/sender.hpp"

namespace muster::links {
struct progress;
}

namespace muster::cluster {

class inbound_codecs;

/// The thread-safe link between this node's incarnation and one incarnation of a peer. Senders add their messages on
/// their own threads, and the thread that reads a packet delivers that packet's messages. The node's actor writes the
/// packets and decides when to give up; see `link_driver`. Internal to this folder.
class peer_link final : public std::enable_shared_from_this<peer_link> {
 public:
  struct setup {
    actor_node self;
    actor_node peer;
    std::string address;
    std::uint64_t cluster_key{0};
    std::size_t held_bytes_max{0};
    std::size_t message_bytes_max{0};  ///< the limit for an outgoing message
    std::size_t batch_bytes_max{0};    ///< the limit for an incoming batch
    duration timeout{};
    actor_executor& clock;                         ///< supplies the time; not used after the link is closed
    std::shared_ptr<const inbound_codecs> codecs;  ///< supplies the byte layouts of message types; may be null
    /// Makes the node's actor call `flush`. That actor may run inline, on the calling thread.
    std::function<void(std::shared_ptr<peer_link>)> wake;
    std::unique_ptr<guests::quota> quota{};    ///< null unless the peer is a guest
    actor_kernel::wait_table* waits{nullptr};  ///< where senders wait for room; may be null
  };
  enum class outcome : std::uint8_t {
    accepted,
    full,
    unreachable,
    refused,  ///< the peer's release is too old
  };

  explicit peer_link(setup settings);
  peer_link(const peer_link&) = delete;
  peer_link& operator=(const peer_link&) = delete;
  ~peer_link();

  [[nodiscard]] const setup& settings() const noexcept { return setup_; }
  [[nodiscard]] bool leads_to_guest() const noexcept { return setup_.quota != nullptr; }

  // --- senders ---

  /// Queues a message for the peer. Sets the message's `has_credit` if this node still has flow control credit for the
  /// receiving actor.
  [[nodiscard]] outcome send(links::message item, const links::ordering& order);
  /// Sends a control message (a `link_notice`). Such messages have reserved capacity, and are accepted even if the peer
  /// is unreachable.
  outcome send_notice(const links::message_header& to, byte_view content, const links::ordering& order = {});
  /// Says what a sender to this actor must wait for. Returns nothing if there is room, or if a `send` would fail
  /// anyway. The first call for an actor starts flow control (`links::credit_window`) for it.
  [[nodiscard]] std::optional<actor_kernel::wait_key> backpressure(const actor_address& to);
  [[nodiscard]] std::size_t held_bytes() const;

  // --- readers ---

  /// The result of delivering one batch of messages.
  struct delivered {
    std::vector<links::refusal> refusals{};
    std::uint64_t count{0};  ///< the number of messages, not counting link notices
    bool has_tell{false};    ///< the batch had a user's one-way message; see `link_traffic`
    bool has_request{false};
  };
  /// Returns the packet inside `frame`, or nothing if the frame is not an incoming frame of this link.
  [[nodiscard]] std::optional<byte_view> packet_in(byte_view frame) const noexcept;
  /// Delivers a batch. `buffer` contains the batch if that has come in pieces, and is otherwise null.
  using batch_handler = std::function<delivered(byte_view batch, const std::shared_ptr<const bytes>& buffer)>;
  /// Calls `deliver` for each batch that is now in order. The calls of all threads are serialised.
  void handle_packet(const links::packet& arrived, const batch_handler& deliver);
  void handle_credit(std::string_view path, const links::progress& credit);
  /// Compares the peer's shape (byte layout) of a message type with this node's. Returns true the first time that they
  /// are found to be incompatible. Call it, and `is_incompatible`, only from the `deliver` callback of `handle_packet`.
  bool handle_shape(std::string_view name, std::string_view shape);
  [[nodiscard]] bool is_incompatible(std::string_view name) const { return incompatible_types_.contains(name); }
  /// Tells the peer that a message failed after the link had accepted it, for example during decoding in its receiver's
  /// turn. Returns false if the report cannot be sent.
  bool report_late_failure(const links::message_header& to, std::vector<std::uint64_t> asks, delivery_failure reason,
                           const std::string& cause = {});

  // --- the node's actor ---

  struct outgoing_packet {
    shared_frame frame;
    links::packet header;  ///< pass it to `handle_not_sent` if the transport refuses the frame
  };
  struct effects {
    std::vector<outgoing_packet> packets{};
    bool has_more{false};        ///< more packets are pending; call `flush` again, unless the transport has refused one
    bool has_losses{false};      ///< messages were lost; call `take_losses`
    bool needs_decision{false};  ///< messages wait until the two nodes have agreed on the link
    bool starts_ticks{false};    ///< the link has become active; call `tick` periodically from now on
    // Only `tick` sets the remaining fields.
    bool ends_ticks{false};
    bool has_timed_out{false};
    link_traffic traffic{};
  };
  [[nodiscard]] effects flush(instant now);
  [[nodiscard]] effects tick(instant now);
  void handle_not_sent(const links::packet& header);
  void handle_connection_lost();
  /// Also wakes the senders that wait for room. So call it whenever the link has given up, even if it held no message.
  [[nodiscard]] std::vector<links::loss> take_losses();

  /// Opens the link, once the peer has offered or accepted it. The peer's first packet opens it too.
  void open();
  /// Closes the link permanently, because the peer's release is too old, and gives up its messages. Returns true if
  /// none of them has been sent.
  [[nodiscard]] bool refuse();
  /// A link to a peer that has become unreachable gives up its messages, and accepts none until the peer is back.
  void set_reachable(bool is_reachable);
  /// Closes the link permanently, and gives up its messages.
  void close();

 private:
  enum class mode : std::uint8_t { undecided, open, closed };
  struct cores;
  struct shared_state {
    std::unique_ptr<cores> parts;  ///< made on first use, because most pairs of nodes exchange no messages
    mode current{mode::undecided};
    bool is_reachable{true};
    bool is_refused{false};
    bool is_flush_requested{false};
    bool is_ticking{false};
    link_traffic traffic{};
  };

  /// Calls `change` under the lock, and then wakes the node's actor if it has work.
  template <typename Change>
  auto update(Change&& change);
  /// The queue of the senders that wait for the flow control window of `path`, or for the link itself if it is empty.
  [[nodiscard]] actor_kernel::wait_key wait_key_of(std::string_view path, instant recheck_at = instant_never) const;
  void wake_first_sender(std::string_view path) const;
  void announce_shape(links::sender& out, std::string_view name) const;
  [[nodiscard]] cores& cores_of(shared_state& locked) const;
  [[nodiscard]] static bool has_work(const shared_state& locked) noexcept;
  [[nodiscard]] effects poll(shared_state& locked, instant now) const;

  const setup setup_;
  const bytes outgoing_prefix_;  // the bytes that precede the packet in a frame
  const bytes incoming_prefix_;
  /// This lock is held during a delivery, which may send on any link. So it must not be taken while `state_` is locked,
  /// and the node's actor never takes it.
  actor_kernel::guarded<std::monostate> delivery_;
  std::set<std::string, std::less<>> incompatible_types_;  // guarded by `delivery_`
  actor_kernel::guarded<shared_state> state_;
};

}  // namespace muster::cluster
