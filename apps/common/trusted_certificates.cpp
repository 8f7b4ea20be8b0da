#include "apps/common/trusted_certificates.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include <openssl/x509.h>

#include "muster/grid/node/processes/environment.hpp"

namespace muster::apps {

void find_trusted_certificates() {
  constexpr std::array certificate_files{
      "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Arch, Gentoo
      "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // Fedora, Red Hat
      "/etc/ssl/ca-bundle.pem",                             // SUSE
      "/etc/ssl/cert.pem",
  };
  const auto exists = [](const char* path) { return ::access(path, F_OK) == 0; };
  const char* const file_variable = X509_get_default_cert_file_env();
  if (std::getenv(file_variable) != nullptr || std::getenv(X509_get_default_cert_dir_env()) != nullptr) return;
  if (exists(X509_get_default_cert_file()) || exists(X509_get_default_cert_dir())) return;
  // Set an environment variable, because only that reaches every user of OpenSSL in this process, including Ice's
  // plug-in.
  const auto* const found = std::find_if(certificate_files.begin(), certificate_files.end(), exists);
  if (found != certificate_files.end()) grid::node::processes::environment::set_private_variable(file_variable, *found);
}

}  // namespace muster::apps
