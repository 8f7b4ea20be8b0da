#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::arbiter {

/// Which arbiter keeps the record, and how to reach it. The files may be replaced while the program runs.
struct options {
  std::string kind{};  ///< "etcd" or "kubernetes"; empty for no arbiter
  /// Each is `http://host:port` or `https://host:port`. For Kubernetes, the default comes from the environment
  /// variables KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT.
  std::vector<std::string> endpoints{};
  std::string key{};                   ///< names the record: the Lease `<key>`, or etcd's key `/muster/<key>`
  std::string kubernetes_namespace{};  ///< the default is the service account's
  /// The CAs that sign the arbiter's certificate, as PEM. The default is the service account's file for Kubernetes, if
  /// it exists, and otherwise the system's CAs.
  std::string ca_file{};
  std::string cert_file{};      ///< this client's certificate, as PEM
  std::string key_file{};       ///< its private key, as unencrypted PEM
  std::string user{};           ///< for etcd
  std::string password_file{};  ///< for etcd
  std::string token_file{};     ///< for Kubernetes; without `cert_file`, the default is the service account's
  /// The timeout of each request to an endpoint. The default value is capped at a third of the lease.
  duration timeout{std::chrono::seconds{2}};

  friend bool operator==(const options&, const options&) = default;
};

}  // namespace muster::arbiter
