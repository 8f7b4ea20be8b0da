#include "muster/grid/daemon/revocation_gate.hpp"

#include <sys/socket.h>

#include <chrono>
#include <map>
#include <string>
#include <utility>

#include <openssl/ssl.h>

#include "muster/base/mutex.hpp"
#include "muster/grid/daemon/certificates.hpp"
#include "muster/net/tls_dial.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/native_address.hpp"

namespace muster::grid::daemon {
namespace {

std::string peer_host_of(int socket) {
  return os::native_address::of_peer(socket).transform(&os::native_address::host).value_or("");
}

}  // namespace

struct revocation_gate::state {
  struct connection {
    int socket;
    trust::credential certificate;
  };

  /// Limits the log to one line a minute for each name, because a revoked machine retries every second.
  [[nodiscard]] bool is_line_due(const std::string& name) MUSTER_REQUIRES(mutex) {
    auto& next = next_line_at[name];
    if (os::now() < next) return false;
    next = os::now() + std::chrono::minutes{1};
    return true;
  }

  /// Returns whether the peer's certificate is revoked. If so, logs a warning, at most once a minute for each name.
  [[nodiscard]] bool refuses(const connection& peer) MUSTER_REQUIRES(mutex) {
    if (!is_revoked(revoked, peer.certificate)) return false;
    if (is_line_due(peer.certificate.name)) {
      log.write(event{severity::warning, "revoked_certificate_refused"}
                    .with("name", peer.certificate.name)
                    .with("address", peer_host_of(peer.socket))
                    .with("message",
                          "a peer with a revoked certificate was disconnected; stop that machine, or issue it a new "
                          "certificate"));
    }
    return true;
  }

  event_log& log;
  checked_mutex mutex{};
  trust::revocations revoked MUSTER_GUARDED_BY(mutex){};
  /// The established connections. Ice frees a connection's `SSL` before it closes the socket, so each of these sockets
  /// is open.
  std::map<const SSL*, connection> connections MUSTER_GUARDED_BY(mutex){};
  std::map<std::string, instant> next_line_at MUSTER_GUARDED_BY(mutex){};
  instant refused_until MUSTER_GUARDED_BY(mutex){};
};

namespace {

// Lets OpenSSL's callbacks find the gate. It is stored in the `ex_data` of the context and of each watched connection.
using gate_pointer = std::shared_ptr<revocation_gate::state>;

void release_gate(void* owner, void* stored, CRYPTO_EX_DATA*, int, long, void*) {
  const std::unique_ptr<gate_pointer> gate{static_cast<gate_pointer*>(stored)};
  if (!gate) return;
  const mutex_guard lock{(*gate)->mutex};
  (*gate)->connections.erase(static_cast<const SSL*>(owner));
}

int gate_index_of_context() {
  static const int index = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, release_gate);
  return index;
}

int gate_index_of_connection() {
  static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, release_gate);
  return index;
}

const gate_pointer& gate_of(const SSL& connection) {
  return *static_cast<gate_pointer*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(&connection), gate_index_of_context()));
}

/// OpenSSL's verification callback, which also rejects revoked certificates. The peer then gets the TLS alert
/// "certificate revoked".
int verify_unless_revoked(X509_STORE_CTX* chain, void* /*argument*/) {
  if (X509_verify_cert(chain) <= 0) return 0;
  const auto* connection = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(chain, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& gate = *gate_of(*connection);
  auto certificate = credential_of(*X509_STORE_CTX_get0_cert(chain));
  const mutex_guard lock{gate.mutex};
  if (!gate.refuses({SSL_get_fd(connection), std::move(certificate)})) return 1;
  X509_STORE_CTX_set_error(chain, X509_V_ERR_CERT_REVOKED);
  return 0;
}

/// Starts watching a connection, and checks its certificate again. OpenSSL does not verify a resumed session, and the
/// certificate may have been revoked since it was verified.
void watch_after_handshake(const SSL* connection) {
  const auto* certificate = SSL_get0_peer_certificate(connection);
  if (certificate == nullptr) return;
  const auto& gate = gate_of(*connection);
  if (SSL_get_ex_data(connection, gate_index_of_connection()) == nullptr) {
    SSL_set_ex_data(const_cast<SSL*>(connection), gate_index_of_connection(), new gate_pointer{gate});
  }
  const revocation_gate::state::connection peer{SSL_get_fd(connection), credential_of(*certificate)};
  const mutex_guard lock{gate->mutex};
  gate->connections[connection] = peer;
  if (gate->refuses(peer)) ::shutdown(peer.socket, SHUT_RDWR);
}

/// Handles a peer's alert that this machine's certificate is revoked. Ice reports it only as an "SSL protocol error".
void note_own_refusal(const SSL& connection) {
  // How long this machine counts as revoked after an alert. This exceeds a daemon's retry interval.
  constexpr std::chrono::seconds refusal_memory{15};
  auto& gate = *gate_of(connection);
  const mutex_guard lock{gate.mutex};
  // Any peer can send an alert, so believe it only if the peer's certificate has the role `server`.
  const auto peer = gate.connections.find(&connection);
  if (peer != gate.connections.end() && peer->second.certificate.is_server) {
    gate.refused_until = os::now() + refusal_memory;
  }
  if (!gate.is_line_due("")) return;
  gate.log.write(
      event{severity::error, "own_certificate_revoked"}
          .with("address", peer_host_of(SSL_get_fd(&connection)))
          .with(
              "message",
              "a peer says that this machine's certificate is revoked; issue a new one with `muster tls certificate`"));
}

void follow_connection(const SSL* connection, int step, int value) {
  constexpr int alert_kind_mask = 0xff;
  net::follow_tls_dial(connection, step, value);
  if (step == SSL_CB_HANDSHAKE_DONE) watch_after_handshake(connection);
  if (step == SSL_CB_READ_ALERT && (value & alert_kind_mask) == SSL_AD_CERTIFICATE_REVOKED) {
    note_own_refusal(*connection);
  }
}

}  // namespace

revocation_gate::revocation_gate(ssl_ctx_st* context, event_log& log) : state_{new state{log}} {
  if (context == nullptr) return;
  SSL_CTX_set_ex_data(context, gate_index_of_context(), new gate_pointer{state_});
  SSL_CTX_set_cert_verify_callback(context, verify_unless_revoked, nullptr);
  SSL_CTX_set_info_callback(context, follow_connection);
}

bool revocation_gate::is_refused() const {
  const mutex_guard lock{state_->mutex};
  return os::now() < state_->refused_until;
}

void revocation_gate::set(const trust::revocations& list) const {
  const mutex_guard lock{state_->mutex};
  state_->revoked = list;
  for (const auto& [owner, peer] : state_->connections) {
    if (state_->refuses(peer)) ::shutdown(peer.socket, SHUT_RDWR);
  }
}

}  // namespace muster::grid::daemon
