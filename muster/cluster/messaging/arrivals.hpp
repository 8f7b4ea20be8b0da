#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "muster/actor/actor_system.hpp"
#include "muster/actor/kernel/undecoded_message.hpp"
#include "muster/cluster/core/ready.hpp"
#include "muster/cluster/messaging/node_state.hpp"
#include "muster/cluster/wire/inbound_codecs.hpp"
#include "muster/links/batch.hpp"

namespace muster::cluster {

/// Delivers the messages from other nodes to local actors. Users' codecs may be slow, so a message enters the mailbox
/// as bytes and is decoded in the receiver's turn. Thread-safe. Internal to this folder.
///
/// Two kinds of message get no such turn, so the actor /system/cluster/decoder decodes them: the answer to an `ask`
/// made outside an actor, and a dead letter whose `reply_to` must be released.
class arrivals final : public std::enable_shared_from_this<arrivals> {
 public:
  /// Creates the object and its decoder actor. `codecs` may be null. Fails if the system is shutting down.
  [[nodiscard]] static result<std::shared_ptr<arrivals>> make(actor_system& system, std::shared_ptr<node_state> state,
                                                              std::shared_ptr<const inbound_codecs> codecs);

  /// The state shared by all messages of one type from one node to one actor.
  struct destination;

  /// Creates the `destination` for messages of the type `name` to the actor `to`. Returns null if messages of this type
  /// must be decoded with `decode_here`, instead of in their receiver's turn.
  ///
  /// A failure in the receiver's turn is reported to the sender over `link`.
  [[nodiscard]] std::shared_ptr<const destination> destination_of(actor_address to, std::string_view name,
                                                                  std::shared_ptr<peer_link> link) const;
  /// Returns the envelope for a mailbox. It keeps the buffer of `item` if it may, and otherwise copies the content.
  [[nodiscard]] static std::unique_ptr<actor_kernel::undecoded_message> make_message(
      std::shared_ptr<const destination> to, const links::message& item, instant arrival);
  /// Puts `item` into the receiver's mailbox. On failure, the caller keeps `item`. `receiver` may be null.
  [[nodiscard]] std::optional<delivery_failure> offer(actor_kernel::ref_target* receiver,
                                                      std::unique_ptr<actor_kernel::undecoded_message>& item) const;
  /// Decodes and delivers a message on the calling thread. Use it for the library's messages, whose codecs are fast,
  /// and for messages without a codec.
  [[nodiscard]] std::optional<delivery_failure> decode_here(const actor_address& to, std::string_view name,
                                                            byte_view content) const;
  /// Stops a user actor at the request of another node.
  void stop(const actor_address& target, stop_when when) const;

  [[nodiscard]] actor_kernel::kernel_state& kernel() const noexcept { return *kernel_; }
  [[nodiscard]] const node_state& state() const noexcept { return *state_; }

 private:
  class message;

  arrivals(actor_system& system, std::shared_ptr<node_state> state, std::shared_ptr<const inbound_codecs> codecs,
           any_ref decoder_actor);
  [[nodiscard]] actor_kernel::cell& decoder_cell() const noexcept;
  /// Calls `decode`, and logs what it throws.
  template <typename Decode>
  std::optional<delivery_failure> run_codec(const Decode& decode) const noexcept;

  actor_system& system_;
  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
  const std::shared_ptr<node_state> state_;
  const std::shared_ptr<const inbound_codecs> codecs_;
  const any_ref decoder_actor_;
  // The total size of the dead letters that wait for `decoder_actor_`.
  const std::shared_ptr<std::atomic<std::size_t>> dead_bytes_;
};

/// Returns a placeholder type for a message of which only the name is known. It lives as long as the process. Peers can
/// send any name, so once `count_max` placeholders exist, new names share a generic one.
[[nodiscard]] const actor_kernel::message_type& type_named(std::string_view name, std::size_t count_max);

}  // namespace muster::cluster
