#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "muster/base/instant.hpp"

namespace muster::arbiter {

/// Which arbiter to use, and how to reach it. The certificate and credential files may be replaced while the program
/// runs.
struct options {
  std::string kind{};  ///< "etcd" or "kubernetes"; empty for no arbiter
  /// The arbiter's URLs, each `http://host:port` or `https://host:port`. For Kubernetes, the default comes from the
  /// environment variables KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT.
  std::vector<std::string> endpoints{};
  /// Where the arbiter stores Muster's record: in the Kubernetes Lease `<key>`, or under etcd's key `/muster/<key>`.
  std::string key{};
  std::string kubernetes_namespace{};  ///< the Lease's namespace; defaults to that of the service account
  /// The CAs that sign the arbiter's certificate, as PEM. The default is the service account's file for Kubernetes, if
  /// it exists, and otherwise the system's CAs.
  std::string ca_file{};
  std::string cert_file{};      ///< this client's certificate, as PEM
  std::string key_file{};       ///< the private key for `cert_file`, as unencrypted PEM
  std::string user{};           ///< the user name for etcd
  std::string password_file{};  ///< the file with that user's etcd password
  /// The file with the bearer token for Kubernetes. Without `cert_file`, it defaults to the service account's file.
  std::string token_file{};
  /// The timeout of each request to one of the `endpoints`. If left at its default, it is capped at a third of the
  /// lease's duration.
  duration timeout{std::chrono::seconds{2}};

  friend bool operator==(const options&, const options&) = default;
};

}  // namespace muster::arbiter
