#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"
#include "muster/grid/trust/credential.hpp"

struct x509_st;

/// Creates a grid's certificate authority (CA), and issues the certificates of its machines (docs/reference/access.md).
namespace muster::grid::daemon {

/// The files in a machine's TLS directory. The CA's directory has `authority_file` and `authority_key_file`.
inline constexpr std::string_view authority_file = "ca.pem";
inline constexpr std::string_view certificate_file = "cert.pem";
inline constexpr std::string_view key_file = "key.pem";
inline constexpr std::string_view authority_key_file = "ca-key.pem";

enum class machine_role : std::uint8_t { agent, server };

[[nodiscard]] constexpr std::string_view to_string(machine_role role) {
  return role == machine_role::server ? "server" : "agent";
}

/// The identity in a certificate's subject: the CN is the machine's name, and the OU is its role.
struct machine_identity {
  std::string name;
  machine_role role{machine_role::agent};
  bool may_run_programs{true};  ///< false if the subject has `title=no-programs`
};

/// Extracts the holder's name and rights, and the time of issue. Does not verify the certificate.
[[nodiscard]] trust::credential credential_of(const x509_st& certificate);

/// Reads the first certificate of a PEM file, and does not verify it. Fails with `invalid_argument` if it lacks a name
/// or a role, or else like `read_file`.
[[nodiscard]] result<machine_identity> read_identity(const std::filesystem::path& certificate);

/// Creates a CA in `folder`, and the directory if necessary. Fails with `already_exists` if it already holds a CA.
[[nodiscard]] result<void> create_authority(const std::filesystem::path& folder, std::chrono::days lifetime);

struct certificate_order {
  machine_identity identity;
  std::vector<std::string> hosts{};  ///< addresses and DNS names, in addition to loopback and the machine's name
  std::filesystem::path authority_folder{};
  std::filesystem::path folder{};
  std::chrono::days lifetime{};  ///< shortened if the CA's certificate expires earlier
};

struct issued_certificate {
  machine_identity identity;
  std::vector<std::string> hosts;
  std::string last_day;  ///< the day on which the certificate expires, in UTC, such as 2031-01-31
};

/// Writes a machine's key and certificate, and the CA's certificate, to `order.folder`. Creates that directory if
/// necessary. The certificate is valid for both TLS clients and TLS servers. Fails with `already_exists`, and writes
/// nothing, if the directory already holds a key, a certificate or another CA's certificate.
[[nodiscard]] result<issued_certificate> issue_certificate(const certificate_order& order);

struct renewal_order {
  std::filesystem::path certificate{};    ///< the existing certificate's file, or the directory that has it
  std::filesystem::path signer_folder{};  ///< the directory with the certificate of the CA that has signed it
  std::filesystem::path authority_folder{};
  std::filesystem::path folder{};
  std::chrono::days lifetime{};  ///< zero for the lifetime of the existing certificate
};

/// Like `issue_certificate`, but takes the subject and the extensions from an existing certificate, which may have
/// expired. The key is always new, because a renewal must not make the stolen key of a revoked certificate valid again.
/// Fails with `permission_denied` unless the CA in `order.signer_folder` has signed the existing certificate.
[[nodiscard]] result<issued_certificate> renew_certificate(const renewal_order& order);

}  // namespace muster::grid::daemon
