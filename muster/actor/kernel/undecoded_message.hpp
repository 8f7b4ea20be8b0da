#pragma once

#include <string>
#include <string_view>

#include "muster/actor/kernel/mailbox.hpp"
#include "muster/actor/kernel/ref_target.hpp"
#include "muster/base/bytes.hpp"
#include "muster/base/instant.hpp"

namespace muster::actor_kernel {

/// A message from another node that is still encoded. It is decoded in the receiver's turn, because a codec is user
/// code and may be slow.
///
/// `type()` has the message's name and lives as long as the process, but is not the `type_of` of any C++ type. The
/// destructor runs no codec. It still releases a `reply_to` in the message, unless `decode_for` or `handle_passed_on`
/// was called.
class undecoded_message : public envelope {
 public:
  undecoded_message() noexcept { is_encoded = true; }
  void deliver(cell& to) final;

  [[nodiscard]] virtual byte_view content() const noexcept = 0;
  /// The node that sent or forwarded the message.
  [[nodiscard]] virtual const actor_node& sender() const noexcept = 0;
  /// Tells the sending node that this message was not delivered, so that it records a dead letter as well.
  virtual void report_undelivered() const {}
  /// Decodes the message and sends it to `receiver`. A failure is reported to the node that has sent the message.
  /// Returns why the content could not be read, or an empty string.
  virtual std::string decode_for(ref_target& receiver) noexcept = 0;
  /// Called when the encoded message has been forwarded to another node.
  virtual void handle_passed_on() noexcept = 0;
};

/// Marks this thread as decoding a message that was sent to `path`. A `reply_to` in the message records that path.
class decoding_scope {
 public:
  /// `receiver` is the ref target at `*address` if the caller has already looked it up, and otherwise null. `deadline`
  /// is that of the request, if the message is one.
  explicit decoding_scope(std::string_view path, const actor_address* address = nullptr, ref_target* receiver = nullptr,
                          instant arrival = instant_never, instant deadline = instant_never) noexcept;
  decoding_scope(const decoding_scope&) = delete;
  decoding_scope& operator=(const decoding_scope&) = delete;
  ~decoding_scope();

  /// Returns the receiver of the message that is being decoded, which saves a lookup of the actor. Returns null unless
  /// `address` is the very object that was passed to the constructor.
  [[nodiscard]] static ref_target* receiver_at(const actor_address& address) noexcept;
  /// When the message that is being decoded reached this node, or `instant_never` if that is unknown.
  [[nodiscard]] static instant arrival() noexcept;
  /// Records why the message that this thread is decoding cannot be read. Does nothing outside a `decoding_scope`.
  static void set_failure(std::string_view cause);
  [[nodiscard]] const std::string& failure() const noexcept { return failure_; }

 private:
  friend class remote_target;

  const decoding_scope* const outer_;
  const std::string_view path_;
  const actor_address* const address_;
  ref_target* const receiver_;
  const instant arrival_;
  const instant deadline_;
  mutable std::string failure_;
  /// Keeps the decoded `reply_to` alive. If a later member fails to decode, the asker must receive that error before
  /// the notice that its `reply_to` was dropped.
  mutable ref_target_ptr reply_to_;
};

}  // namespace muster::actor_kernel
