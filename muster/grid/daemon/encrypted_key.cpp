#include "muster/grid/daemon/encrypted_key.hpp"

#include <fcntl.h>

#include <filesystem>
#include <string>
#include <string_view>

#include "muster/os/file.hpp"

namespace muster::grid::daemon {
namespace {

std::string value_of(const config::property_map& properties, std::string_view name) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string{} : found->second;
}

bool has_terminal() {
  // Test /dev/tty, because that is where OpenSSL asks for a password.
  const os::file_descriptor terminal{::open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY)};
  return static_cast<bool>(terminal);
}

// Whether the PEM text has an encrypted key, in the format of RFC 7468, section 11, or the older one of RFC 1421,
// section 4.6.1.1.
bool is_encrypted(std::string_view pem) {
  return pem.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----") || pem.contains("Proc-Type: 4,ENCRYPTED");
}

}  // namespace

result<void> check_encrypted_key(const config::property_map& properties) {
  if (!value_of(properties, "IceSSL.Password").empty()) return {};
  const bool has_key_file = !value_of(properties, "IceSSL.KeyFile").empty();
  const std::string_view name = has_key_file ? "IceSSL.KeyFile" : "IceSSL.CertFile";
  const auto file = value_of(properties, name);
  if (file.empty()) return {};
  constexpr std::size_t file_bytes_max = std::size_t{1} << 20U;
  // If `file` is absolute, operator/ ignores the default directory.
  const auto content =
      os::read_file(std::filesystem::path{value_of(properties, "IceSSL.DefaultDir")} / file, file_bytes_max);
  if (!content || !is_encrypted({reinterpret_cast<const char*>(content->data()), content->size()})) return {};
  if (has_terminal()) return {};
  return fail(errc::invalid_argument,
              "{}={}: the key is encrypted, but IceSSL.Password is not set; set it to the key's password, or use a key "
              "that is not encrypted",
              name, file);
}

}  // namespace muster::grid::daemon
