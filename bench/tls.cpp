#include "bench/tls.hpp"

#include <initializer_list>
#include <stdexcept>
#include <vector>

#include <fmt/format.h>

#include "bench/processes.hpp"

namespace muster::bench {
namespace {

/// Returns the end of openssl's output. The time limit is for a server that never closes the connection.
std::string run_openssl(const std::filesystem::path& directory, std::vector<std::string> arguments) {
  const auto log = directory / "openssl.log";
  std::filesystem::remove(log);
  arguments.insert(arguments.begin(), {"timeout", "10", "openssl"});
  process openssl{arguments, log};
  openssl.wait();
  return openssl.log_tail();
}

/// Writes cert.pem and key.pem.
void make_certificate(const std::filesystem::path& directory, const std::vector<std::string>& options) {
  std::vector<std::string> arguments{"req", "-x509", "-config", "/dev/null", "-noenc"};
  arguments.insert(arguments.end(), {"-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"});
  arguments.insert(arguments.end(), {"-keyout", directory / "key.pem", "-out", directory / "cert.pem"});
  arguments.insert(arguments.end(), options.begin(), options.end());
  const auto output = run_openssl(directory, arguments);
  if (!std::filesystem::exists(directory / "cert.pem")) {
    throw std::runtime_error{fmt::format("cannot create a certificate in {}: {}", directory.string(), output)};
  }
}

}  // namespace

certificate_authority::certificate_authority(const std::filesystem::path& directory)
    : directory_{std::filesystem::absolute(directory)} {
  make_certificate(directory_, {"-subj", "/CN=Bench CA", "-addext", "basicConstraints=critical,CA:TRUE"});
}

std::filesystem::path certificate_authority::issue(const std::string& name) const {
  auto issued = directory_ / name;
  const bool is_new = std::filesystem::create_directory(issued);
  if (!is_new) return issued;
  std::filesystem::copy_file(directory_ / "cert.pem", issued / "ca.pem");
  // Erlang checks the host in a node's name as a DNS name, even if it is an address.
  make_certificate(issued, {"-subj", "/OU=server/CN=" + name, "-addext", "subjectAltName=DNS:127.0.0.1", "-CA",
                            directory_ / "cert.pem", "-CAkey", directory_ / "key.pem"});
  return issued;
}

void certificate_authority::require_mutual_tls(std::uint16_t port) const {
  // A TLS 1.3 client completes its handshake before the server rejects it, so one connection shows all three facts.
  const auto address = fmt::format("127.0.0.1:{}", port);
  const auto output = run_openssl(
      directory_, {"s_client", "-brief", "-ign_eof", "-CAfile", directory_ / "cert.pem", "-connect", address});
  for (const auto expected :
       std::initializer_list<std::string_view>{tls_cipher_suite, "Verification: OK", "alert certificate required"}) {
    if (output.find(expected) != std::string::npos) continue;
    throw std::runtime_error{fmt::format("{} does not use the expected mutual TLS; openssl's output lacks \"{}\":\n{}",
                                         address, expected, output)};
  }
}

std::map<std::string, std::string> tls_properties(const std::filesystem::path& directory) {
  return {{"IceSSL.CAs", directory / "ca.pem"},
          {"IceSSL.CertFile", directory / "cert.pem"},
          {"IceSSL.KeyFile", directory / "key.pem"},
          {"IceSSL.VerifyPeer", "2"}};
}

std::string loopback_endpoint(std::uint16_t port, const certificate_authority* tls) {
  return fmt::format("{} -h 127.0.0.1 -p {}", tls != nullptr ? "ssl" : "tcp", port);
}

}  // namespace muster::bench
