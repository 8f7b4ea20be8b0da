#include "muster/net/tls_dial.hpp"

#include <map>
#include <utility>

#include <openssl/ssl.h>

#include "muster/base/mutex.hpp"
#include "muster/net/tls_rejection.hpp"
#include "muster/os/native_address.hpp"

namespace muster::net {
namespace {

using address_and_port = std::pair<std::string, std::string>;

struct running_dials {
  checked_mutex mutex;
  std::map<address_and_port, std::weak_ptr<tls_dial>> by_address MUSTER_GUARDED_BY(mutex);
};

running_dials& dials_of_process() {
  // This object is never destroyed, because a static actor system may still dial while the process exits.
  static running_dials& all = *new running_dials;
  return all;
}

std::shared_ptr<tls_dial> dial_of(int socket) {
  const auto peer = os::native_address::of_peer(socket);
  if (!peer) return nullptr;
  auto& all = dials_of_process();
  const mutex_guard lock{all.mutex};
  const auto found = all.by_address.find({peer->host(), std::to_string(peer->port())});
  return found == all.by_address.end() ? nullptr : found->second.lock();
}

void expect_name(SSL& connection, const expected_host& host) {
  auto* const checks = SSL_get0_param(&connection);
  // If Ice has connected by host name, it has already set the name to verify, so leave that unchanged.
  if (host.name.empty() || X509_VERIFY_PARAM_get0_host(checks, 0) != nullptr) return;
  // Set the expected name before clearing the expected IP address, so that a failure leaves one check in place.
  if (X509_VERIFY_PARAM_set1_host(checks, host.name.c_str(), 0) != 1) return;
  X509_VERIFY_PARAM_set1_ip(checks, nullptr, 0);
  if (host.sends_name) SSL_set_tlsext_host_name(&connection, host.name.c_str());
}

}  // namespace

std::shared_ptr<const tls_dial> begin_tls_dial(const std::string& address, int port, const expected_host& host) {
  auto& all = dials_of_process();
  const mutex_guard lock{all.mutex};
  std::erase_if(all.by_address, [](const auto& entry) { return entry.second.expired(); });
  auto& entry = all.by_address[{address, std::to_string(port)}];
  if (const auto running = entry.lock()) return running->host == host ? running : nullptr;
  auto dial = std::make_shared<tls_dial>();
  dial->host = host;
  entry = dial;
  return dial;
}

void enable_tls_dials(ssl_ctx_st& context) {
  if (SSL_CTX_get_info_callback(&context) == nullptr) SSL_CTX_set_info_callback(&context, follow_tls_dial);
}

void follow_tls_dial(const ssl_st* connection, int step, int value) {
  constexpr int alert_kind_mask = 0xff;
  const bool is_rejection = step == SSL_CB_READ_ALERT && is_certificate_alert(value & alert_kind_mask);
  if (step != SSL_CB_HANDSHAKE_START && step != SSL_CB_HANDSHAKE_DONE && !is_rejection) return;
  if (SSL_is_server(connection) != 0) return;
  const auto dial = dial_of(SSL_get_fd(connection));
  if (!dial) return;
  if (step == SSL_CB_HANDSHAKE_START) return expect_name(*const_cast<SSL*>(connection), dial->host);
  ++(is_rejection ? dial->certificate_alerts : dial->finished_handshakes);
}

}  // namespace muster::net
