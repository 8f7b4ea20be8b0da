#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::grid::daemon {

/// Users and the hashes of their passwords, in the format of Ice's crypt password files: one line `user hash` for each
/// user. The hash has the format of crypt(5), as printed by `icehashpassword` and `mkpasswd`. Blank lines and lines
/// that start with # are ignored. Immutable once loaded; any thread may call `accepts`.
class crypt_password_file {
 public:
  static constexpr std::size_t file_bytes_max = 16U << 20U;

  /// Fails with the errors of `read_text_file`, or with `invalid_argument` and the line's number if a line is malformed
  /// or repeats a user.
  [[nodiscard]] static result<crypt_password_file> load(const std::filesystem::path& file);
  [[nodiscard]] static result<crypt_password_file> parse(std::string_view text, std::string_view file_name);

  /// Whether the password is correct. The password is hashed even for an unknown user. Hashing is slow on purpose
  /// (milliseconds to a second). Never call this on a thread that serves requests; see `crypt_password_worker`.
  [[nodiscard]] bool accepts(std::string_view user, std::string_view password) const;

  /// The hash against which `accepts` checks a password. An unknown or locked user gets a decoy: the file's first hash.
  /// A denial thus takes as long for an unknown user as for the file's first user.
  /// As in /etc/shadow, a user is *locked*, and cannot log in, if the hash in the user's line starts with `*` or `!`.
  [[nodiscard]] const std::string& hash_to_compare(std::string_view user) const;

  [[nodiscard]] std::size_t user_count() const noexcept { return hashes_.size(); }
  /// One warning for each line with a plain-text password or an unknown kind of hash. Such a user cannot log in.
  [[nodiscard]] const std::vector<std::string>& warnings() const noexcept { return warnings_; }

 private:
  std::vector<std::string> warnings_;
  std::unordered_map<std::string, std::string> hashes_;
  std::string decoy_hash_;
};

}  // namespace muster::grid::daemon
