#pragma once

#include <cstdint>
#include <string>

namespace muster::grid::trust {

/// The facts in a peer's certificate, which the CA has signed. The default value means that the peer has none.
struct credential {
  std::string name{};
  bool is_server{false};
  /// When the certificate was issued, by the CA's clock. If the certificate does not record the exact time, this is a
  /// lower bound.
  std::int64_t made_ms{0};
  bool may_run_programs{true};
  std::int64_t expires_ms{0};
};

/// The other end of a connection.
struct peer {
  std::string address{};  ///< the peer's host and port
  credential certificate{};
};

}  // namespace muster::grid::trust
