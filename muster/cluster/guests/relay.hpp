#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/cluster/messaging/arrivals.hpp"
#include "muster/cluster/messaging/guest_quota.hpp"
#include "muster/cluster/wire/guest_signals.hpp"

namespace muster::cluster::guests {

/// Forwards signals (the frames of the guest protocol) between guests and members, and tracks the route to each guest.
/// It runs on the thread that has read the signal. It buffers no frames, because the links at both ends resend lost
/// ones. Each incarnation of a member has its own relay. Thread-safe.
class relay {
 public:
  /// `member` is the state of the member's node, and `links` that of its `gateway_actor`.
  relay(const actor_system& system, options settings, actor_node self, std::shared_ptr<node_state> member,
        std::shared_ptr<node_state> links, std::shared_ptr<const arrivals> incoming);

  void handle_from_guest(const std::string& connection, const received_signal& received,
                         std::string_view certificate_name);
  void handle_from_member(const received_signal& received);
  void handle_guest_connection_ended(std::string_view connection);

  /// Returns the link to a guest, or null if the guest is gone. For an unknown guest, it creates the link and asks all
  /// members for the route.
  [[nodiscard]] std::shared_ptr<peer_link> link_to(const actor_node& guest);
  [[nodiscard]] send_outcome send(const std::string& guest, byte_view frame);
  /// Disconnects the guest if this member is its gateway. The guest then looks for a gateway again.
  void dismiss(const std::string& guest, std::string_view reason);
  void dismiss_all(std::string_view reason);
  /// Closes the connections of guests that have been silent for too long, and expires this member's records of silent
  /// guests. Returns the guests whose records have expired. Call it once a second.
  [[nodiscard]] std::vector<actor_node> sweep();

  [[nodiscard]] bool is_gateway_of(const std::string& guest, std::uint64_t visit) const;
  [[nodiscard]] std::size_t connection_count() const;
  [[nodiscard]] std::size_t backlog_bytes() const noexcept { return *backlog_bytes_; }
  [[nodiscard]] std::uint64_t refusal_count() const noexcept { return refusal_count_; }
  [[nodiscard]] const std::shared_ptr<node_state>& links() const noexcept { return links_; }

 private:
  struct open_connection {
    std::string guest;
    instant expires_at;
  };
  /// A guest that talks to this member.
  struct contact {
    enum class stage : std::uint8_t {
      sought,
      direct,   ///< this member is the guest's gateway; `address` names the guest's connection
      relayed,  ///< another member is the guest's gateway; `address` is that member's
      left,     ///< the guest is gone; its entry remains so that a late packet does not open a second link
    };
    actor_node guest;
    stage way{stage::sought};
    std::string address{};
    std::uint64_t visit{0};
    instant expires_at{};
  };
  struct tables {
    std::map<std::string, open_connection, std::less<>> connections;
    std::map<std::string, contact, std::less<>> contacts;
  };

  /// Admits the guest and returns an empty string, or returns the reason for rejecting it.
  [[nodiscard]] std::string admit(const std::string& connection, const received_signal& hello,
                                  std::string_view certificate_name);
  void refuse(const std::string& connection, std::string_view guest, std::string_view reason);
  /// Handles a guest's frame that is addressed to this member, and records the route back to the guest.
  void take(const signal& content, contact::stage way, const std::string& address);
  /// Returns this member's record of the guest. For an unknown guest, creates the record and a link. Returns null if
  /// there are too many records, or if the `gateway_actor` is not running.
  [[nodiscard]] contact* add_contact(tables& locked, const actor_node& guest) const;
  [[nodiscard]] std::string connection_of(std::string_view guest) const;
  void seek(const std::string& guest) const;
  send_outcome write(const std::string& address, const signal& content) const;

  const actor_system& system_;
  const options options_;
  const std::uint64_t cluster_key_{cluster_key(options_.cluster)};
  const actor_node self_;
  const std::shared_ptr<node_state> member_;
  const std::shared_ptr<node_state> links_;
  const std::shared_ptr<const arrivals> arrivals_;
  actor_kernel::guarded<tables> tables_;  // never send while holding this lock
  // The size of the unhandled messages of all guests together.
  const std::shared_ptr<quota::counter> backlog_bytes_{std::make_shared<quota::counter>(0)};
  std::atomic<std::uint64_t> refusal_count_{0};
};

}  // namespace muster::cluster::guests
