#pragma once

#include <chrono>
#include <map>
#include <string>

#include "muster/actor/kernel/guarded.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/cluster/certificate_status.hpp"

namespace muster::cluster {

/// Keeps a starting node from forming a second cluster while a seed may be running, and hosting the singletons. That is
/// so if the TLS handshake with the seed fails because of a certificate, and while the seed's name is being resolved.
/// The transport reports its handshakes, its lookups and its own certificate to this object, and the node asks whether
/// it may form a cluster. Thread-safe. Decision records 57 and 63 have the reasons.
class join_guard {
 public:
  /// How long a node waits for its first handshakes before it may form a cluster. Without this wait, two starting nodes
  /// could join each other just before a third seed rejects them both. The wait is shorter than the first round of
  /// calls to the seeds.
  static constexpr duration first_handshakes_time = std::chrono::milliseconds{200};
  /// How long a seed's TLS rejection is remembered, unless it recurs. Rejections must expire because, for example, the
  /// seed's DNS name may no longer resolve to the rejecting address.
  static constexpr duration rejection_lifetime = std::chrono::seconds{30};

  explicit join_guard(bool uses_tls = true) noexcept : uses_tls_{uses_tls} {}

  /// Starts a new attempt to join, and forgets earlier rejections. `retry_interval` is the mean time between a starting
  /// seed's calls to the other seeds.
  void begin_joining(duration retry_interval, instant now);
  void end_joining();

  void set_own_certificate(certificate_status status);
  /// Records the outcome of an attempt to connect. `permission_denied` means that one side has rejected the other's
  /// certificate, and `unavailable` that no process listens.
  void handle_dialed(const std::string& address, const result<void>& outcome, instant now);
  /// Records that another node has sent a frame over TLS, which proves that it accepts this node's certificate.
  void handle_accepted();
  /// These two functions record the start and the end of the first lookup of a seed's host name.
  void handle_lookup_begun(const std::string& host, instant now);
  void handle_lookup_ended(const std::string& host, instant now);

  [[nodiscard]] bool uses_tls() const noexcept { return uses_tls_; }
  [[nodiscard]] certificate_status own_certificate() const;
  [[nodiscard]] bool may_form_cluster(instant now) const;
  /// Why the node must not form a cluster, and the remedy. Empty if nothing, or only a brief wait, prevents that.
  [[nodiscard]] std::string blocker(instant now) const;
  /// Whether the transport must close incoming connections without presenting its certificate. Healthy seeds then treat
  /// this node as absent. That is safe, because this node will not form a cluster.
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
    std::map<std::string, rejection> rejections{};  ///< TLS rejections by address; kept only while joining
    std::map<std::string, instant> lookups{};       ///< when each pending lookup began, by host name

    /// A certificate that this node's own CAs reject is still usable once a peer has accepted it: two nodes can work
    /// together even if each trusts only the other's CA.
    [[nodiscard]] bool is_own_usable() const noexcept {
      return own.is_usable() || (own.found == certificate_status::verdict::untrusted && has_been_accepted);
    }
  };

  const bool uses_tls_;
  actor_kernel::guarded<state> state_;
};

}  // namespace muster::cluster
