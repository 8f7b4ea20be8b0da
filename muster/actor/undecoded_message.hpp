#pragma once

#include <string>
#include <string_view>

#include "muster/actor/endpoint.hpp"
#include "muster/actor/mailbox.hpp"
#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// A message from another node, as bytes. A codec is users' code and may be slow, so it runs in the receiver's turn.
///
/// Its `type` has the message's name, and lives as long as the process. It is not the `type_of` any type. The
/// destructor runs no codec. But if neither of the last two functions was called, a `reply_to` in the message is still
/// released.
class undecoded_message : public envelope {
 public:
  undecoded_message() noexcept { is_encoded = true; }
  void deliver(cell& to) final;

  [[nodiscard]] virtual byte_view content() const noexcept = 0;
  /// The node that has sent or forwarded it.
  [[nodiscard]] virtual const actor_node& sender() const noexcept = 0;
  /// Makes the message a dead letter of that node too.
  virtual void report_undelivered() const {}
  /// Decodes the message and sends it to `receiver`. A failure is reported to the node that has sent the message.
  /// Returns why the content could not be read, or an empty string.
  virtual std::string decode_for(endpoint& receiver) noexcept = 0;
  /// The bytes have gone on to another node.
  virtual void handle_passed_on() noexcept = 0;
};

/// While it exists, this thread decodes a message that was sent to this path. A `reply_to` in it remembers the path.
class decoding_scope {
 public:
  /// `receiver` may be null. Otherwise it is the endpoint at `*address`.
  explicit decoding_scope(std::string_view path, const actor_address* address = nullptr, endpoint* receiver = nullptr,
                          instant arrival = instant_never) noexcept;
  decoding_scope(const decoding_scope&) = delete;
  decoding_scope& operator=(const decoding_scope&) = delete;
  ~decoding_scope();

  /// The current scope's receiver if `address` is the very object that the scope was given, and otherwise null. It
  /// saves a decoder the search for the actor.
  [[nodiscard]] static endpoint* receiver_at(const actor_address& address) noexcept;
  /// When the message has reached this node, or `instant_never` if that is unknown.
  [[nodiscard]] static instant arrival() noexcept;
  /// Records in the current scope, if there is one, why the content cannot be read.
  static void set_failure(std::string_view cause);
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }

 private:
  friend class remote_target;

  const decoding_scope* const outer_;
  const std::string_view path_;
  const actor_address* const address_;
  endpoint* const receiver_;
  const instant arrival_;
  mutable std::string failure_;
  /// If a later member cannot be read, the asker must get the cause before it hears that its `reply_to` was dropped. So
  /// the scope keeps that ref alive.
  mutable endpoint_ptr reply_to_;
};

}  // namespace muster::actor_kernel
