#include "muster/net/own_certificate.hpp"

#include <algorithm>
#include <ctime>
#include <utility>

#include <openssl/ssl.h>

namespace muster::net {
namespace {

event event_for(const cluster::certificate_status& status) {
  using enum cluster::certificate_status::verdict;
  if (status.found == expiring) return event{severity::warning, "certificate_expiring"};
  if (status.found == lapsed) return event{severity::warning, "certificate_lapsed"};
  return event{severity::warning, "certificate_unusable"};
}

}  // namespace

own_certificate::own_certificate(config::property_map properties, certificate_needs needs, event_log* log)
    : properties_{std::move(properties)}, needs_{needs}, log_{log} {}

void own_certificate::use(ssl_ctx_st* context) {
  const mutex_guard lock{mutex_};
  if (context == context_.get()) return;
  if (context != nullptr) SSL_CTX_up_ref(context);
  context_.reset(context, &SSL_CTX_free);
  checked_s_.reset();
}

cluster::certificate_status own_certificate::status() const {
  constexpr std::int64_t reuse_s = 60;
  const std::int64_t now_s = std::time(nullptr);
  mutex_lock lock{mutex_};
  if (!context_) return {};
  const bool is_recent =
      checked_s_ && *checked_s_ <= now_s && now_s < std::min(*checked_s_ + reuse_s, status_.expires_s);
  if (checked_s_ == now_s || (is_recent && status_.is_usable())) return status_;
  checked_s_ = now_s;
  auto latest = check_certificate(*context_, properties_, needs_, now_s);
  const bool has_changed = std::exchange(status_, latest).message != latest.message;
  lock.unlock();
  if (has_changed && latest.found != cluster::certificate_status::verdict::valid && log_ != nullptr) {
    log_->write(event_for(latest).with("message", latest.message));
  }
  return latest;
}

}  // namespace muster::net
