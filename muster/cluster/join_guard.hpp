#pragma once

#include <chrono>
#include <map>
#include <string>

#include "muster/actor/guarded.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/certificate_status.hpp"

namespace muster::cluster {

/// Keeps a starting node with TLS from forming a second cluster. A seed with which the handshake fails because of a
/// certificate is running, and may host the singletons. The transport reports its handshakes and its own certificate,
/// and the node asks whether it may form a cluster. Thread-safe. Decision record 57 has the reasons.
class join_guard {
 public:
  /// The time for the first handshakes. Without it, two starting nodes could join each other just before a third seed
  /// rejects them both. It is shorter than the first round of calls to the seeds.
  static constexpr duration first_handshakes_time = std::chrono::milliseconds{200};
  /// A rejection is forgotten if no call has repeated it for this long, as when the address has left a seed's DNS name.
  static constexpr duration rejection_lifetime = std::chrono::seconds{30};

  /// `retry_interval` is the mean time between a starting seed's calls to the other seeds.
  void begin_joining(duration retry_interval, instant now);
  void end_joining();

  void set_own_certificate(certificate_status status);
  /// The outcome of an attempt to connect. `permission_denied` means that one side has rejected the other's
  /// certificate, and `unavailable` that no process listens.
  void handle_dialed(const std::string& address, const result<void>& outcome, instant now);
  /// Another node has sent a frame over TLS, so it accepts this node's certificate.
  void handle_accepted();

  [[nodiscard]] certificate_status own_certificate() const;
  [[nodiscard]] bool may_form_cluster(instant now) const;
  /// Why the node forms no cluster, and the remedy. Empty unless an operator has to act.
  [[nodiscard]] std::string obstacle(instant now) const;
  /// Whether the transport must end incoming connections without showing its certificate. Healthy seeds then count
  /// this node as absent, which is safe because it forms no cluster.
  [[nodiscard]] bool must_appear_absent() const;

 private:
  struct rejection {
    std::string reason;
    instant expires_at;
    bool has_failed_otherwise{false};  ///< the latest attempt has ended with a reset or a timeout
  };
  struct state {
    certificate_status own{};
    bool is_joining{true};
    bool has_met_rejection{false};
    bool has_been_accepted{false};
    instant first_handshakes_end{};
    duration lifetime{rejection_lifetime};
    std::map<std::string, rejection> rejections{};  ///< by address; empty unless the node is joining

    /// Two nodes can work together if each trusts only the other's CA.
    [[nodiscard]] bool is_own_usable() const noexcept {
      return own.is_usable() || (own.found == certificate_status::verdict::untrusted && has_been_accepted);
    }
  };

  actor_kernel::guarded<state> state_;
};

}  // namespace muster::cluster
