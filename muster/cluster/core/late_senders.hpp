#pragma once

#include "muster/base/instant.hpp"

namespace muster::cluster {

/// Decides whether a leaving node must warn of lost messages, after its drain has timed out while messages were still
/// arriving. Internal to this folder.
///
/// Those messages may just be responses to messages that this node's own timers keep sending. If so, they end when this
/// node's actors stop. So during a shutdown, the node listens for one more quiet period after its actors have stopped.
/// If it does not listen, it must assume that messages are lost.
class late_senders {
 public:
  /// Starts listening for late messages, for the time `quiet`. Returns false if listening has already begun.
  [[nodiscard]] bool try_begin_listening(duration quiet, instant now) noexcept {
    if (pieces_count_from_ != instant_never) return false;
    pieces_count_from_ = now + quiet / 2;
    may_lose_messages_ = false;
    return true;
  }
  void handle_message() noexcept { may_lose_messages_ = true; }
  /// Records that a piece of a large message has arrived. Pieces in the first half of the listening time are ignored,
  /// because they may belong to the answer to one of this node's last asks. This misses no other message: that message
  /// either completes (`handle_message`), or its pieces still arrive in the second half.
  void handle_piece(instant now) noexcept { may_lose_messages_ = may_lose_messages_ || now >= pieces_count_from_; }

  [[nodiscard]] bool may_lose_messages() const noexcept { return may_lose_messages_; }

 private:
  instant pieces_count_from_{instant_never};
  bool may_lose_messages_{true};
};

}  // namespace muster::cluster
