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

/// A grid's authority, and the certificates of its machines (docs/reference/access.md).
namespace muster::os {

/// The files in a machine's folder. An authority's folder has the first, and `authority_key_file`.
inline constexpr std::string_view authority_file = "ca.pem";
inline constexpr std::string_view certificate_file = "cert.pem";
inline constexpr std::string_view key_file = "key.pem";
inline constexpr std::string_view authority_key_file = "ca-key.pem";

enum class machine_role : std::uint8_t { agent, server };

[[nodiscard]] constexpr std::string_view to_string(machine_role role) {
  return role == machine_role::server ? "server" : "agent";
}

/// What a certificate's subject says: the name is its CN, and the role its OU.
struct machine_identity {
  std::string name;
  machine_role role{machine_role::agent};
  bool may_run_programs{true};  ///< false if the subject has `title=no-programs`
};

/// Does not verify the certificate.
[[nodiscard]] trust::credential credential_of(const x509_st& certificate);

/// Reads the first certificate of a PEM file, and does not verify it. Fails with `invalid_argument` if it lacks a name
/// or a role, or else like `read_file`.
[[nodiscard]] result<machine_identity> read_identity(const std::filesystem::path& certificate);

/// Creates the folder if necessary. Fails with `already_exists` if it has an authority.
[[nodiscard]] result<void> create_authority(const std::filesystem::path& folder, std::chrono::days lifetime);

struct certificate_order {
  machine_identity identity;
  std::vector<std::string> hosts{};  ///< addresses and DNS names, beside loopback and the machine's name
  std::filesystem::path authority_folder{};
  std::filesystem::path folder{};
  std::chrono::days lifetime{};  ///< ends with the authority's at the latest
};

struct issued_certificate {
  std::vector<std::string> hosts;
  std::string last_day;  ///< such as 2031-01-31, in UTC
};

/// Fills a machine's folder, and creates it if necessary. The certificate is good for both ends of a connection. Fails
/// with `already_exists`, and writes nothing, if the folder has a key, a certificate or another authority.
[[nodiscard]] result<issued_certificate> issue_certificate(const certificate_order& order);

}  // namespace muster::os
