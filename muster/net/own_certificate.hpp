#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "muster/base/event.hpp"
#include "muster/base/mutex.hpp"
#include "muster/net/certificate_check.hpp"

namespace muster::net {

/// Monitors the certificate chain that a process uses, as time passes and as the chain is renewed. It has no timer, so
/// its owner must call `status` regularly. Thread-safe.
class own_certificate {
 public:
  /// `log` gets one warning for each new fault, and may be null.
  own_certificate(config::property_map properties, certificate_needs needs, event_log* log);

  /// Sets the TLS context whose chain is checked, and keeps it alive. Null means that the process has no TLS.
  void use(ssl_ctx_st* context);
  /// The result of `check_certificate`, which is reused for up to a minute while the chain is usable.
  [[nodiscard]] cluster::certificate_status status() const;

 private:
  const config::property_map properties_;
  const certificate_needs needs_;
  event_log* const log_;

  mutable checked_mutex mutex_;  // no other lock is taken while this one is held
  std::shared_ptr<ssl_ctx_st> context_ MUSTER_GUARDED_BY(mutex_);
  mutable cluster::certificate_status status_ MUSTER_GUARDED_BY(mutex_);
  mutable std::optional<std::int64_t> checked_s_ MUSTER_GUARDED_BY(mutex_);
};

}  // namespace muster::net
