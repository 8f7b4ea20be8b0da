#pragma once

#include <memory>

#include "muster/base/event.hpp"
#include "muster/grid/trust/revocations.hpp"

struct ssl_ctx_st;

namespace muster::grid::daemon {

/// Keeps revoked certificates out of all connections of one TLS context, in both directions. It works below Ice, so it
/// needs no check at any port or operation. Any thread may call it. The context may outlive the gate.
class revocation_gate {
 public:
  /// Installs the gate in `context`, which must not have any connections yet. `log` must outlive the context. Without a
  /// context, the gate does nothing.
  revocation_gate(ssl_ctx_st* context, event_log& log);

  /// Replaces the list of revocations. Once this returns, connections with a revoked certificate can send nothing more,
  /// and new ones are rejected.
  void set(const trust::revocations& list) const;
  /// Whether a server agent has rejected this machine's certificate as revoked within the last 15 seconds.
  [[nodiscard]] bool is_refused() const;

  struct state;

 private:
  std::shared_ptr<state> state_;
};

}  // namespace muster::grid::daemon
