#pragma once

#include <cstdint>
#include <string>

namespace muster::trust {

/// What the authority has signed about a peer. The default value stands for a peer without a certificate.
struct credential {
  std::string name{};
  bool is_server{false};
  /// When the certificate was made, by the authority's clock. If it does not say, an earlier time.
  std::int64_t made_ms{0};
  bool may_run_programs{true};
};

/// The other end of a connection.
struct peer {
  std::string address{};  ///< with its port
  credential certificate{};
};

}  // namespace muster::trust
