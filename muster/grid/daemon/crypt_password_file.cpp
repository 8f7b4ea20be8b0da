#include "muster/grid/daemon/crypt_password_file.hpp"

#include <crypt.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "muster/grid/daemon/text_file.hpp"

namespace muster::grid::daemon {
namespace {

/// The hash against which an unknown user's password is checked if the file has no hash. The prefix $6$ selects
/// SHA-512. No password matches it.
constexpr const char* placeholder_hash = "$6$muster$";

std::vector<std::string_view> split_at_blanks(std::string_view line) {
  constexpr std::string_view blanks = " \t\r";
  std::vector<std::string_view> words;
  for (std::size_t position = line.find_first_not_of(blanks); position != std::string_view::npos;
       position = line.find_first_not_of(blanks, position)) {
    const std::size_t end = std::min(line.find_first_of(blanks, position), line.size());
    words.push_back(line.substr(position, end - position));
    position = end;
  }
  return words;
}

/// Compares two texts in constant time, so that the duration does not reveal where they differ.
bool constant_time_equal(std::string_view a, std::string_view b) {
  unsigned difference = a.size() == b.size() ? 0U : 1U;
  for (std::size_t i = 0; i < a.size() && i < b.size(); ++i) {
    difference |= static_cast<unsigned>(static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]));
  }
  return difference == 0;
}

/// As in /etc/shadow, a hash field that starts with * or ! locks the account.
bool is_lock_marker(std::string_view word) { return word.front() == '*' || word.front() == '!'; }

/// Whether the word is a hash in a format of crypt(5).
bool is_hash(const std::string& word) {
  if (::crypt_checksalt(word.c_str()) == CRYPT_SALT_INVALID) return false;
  constexpr std::size_t des_length = 13;
  constexpr std::size_t extended_des_length = 20;
  return word.front() == '$' || word.size() == (word.front() == '_' ? extended_des_length : des_length);
}

}  // namespace

result<crypt_password_file> crypt_password_file::load(const std::filesystem::path& file) {
  const auto content = read_text_file(file, file_bytes_max);
  if (!content) {
    return fail(content.error().code, "{}; expected a file with a line 'user hash' for each user",
                content.error().message);
  }
  return parse(*content, file.string());
}

result<crypt_password_file> crypt_password_file::parse(std::string_view text, std::string_view file_name) {
  crypt_password_file out;
  std::size_t line_number = 0;
  while (!text.empty()) {
    ++line_number;
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const auto words = split_at_blanks(line);
    if (words.empty() || words.front().front() == '#') continue;
    if (words.size() != 2) {
      return fail(errc::invalid_argument, "{} line {}: expected one user and one hash, separated by a space", file_name,
                  line_number);
    }
    if (!out.hashes_.emplace(words[0], words[1]).second) {
      return fail(errc::invalid_argument, "{} line {}: user {} appears twice; keep only one line for each user",
                  file_name, line_number, words[0]);
    }
    if (is_lock_marker(words[1])) continue;
    if (is_hash(std::string{words[1]})) {
      if (out.decoy_hash_.empty()) out.decoy_hash_ = words[1];
    } else {
      out.warnings_.push_back(fmt::format(
          "{} line {}: user {} cannot log in, because the line has a plain-text password or an unknown kind of "
          "hash; make a hash with 'openssl passwd -6'",
          file_name, line_number, words[0]));
    }
  }
  if (out.decoy_hash_.empty()) out.decoy_hash_ = placeholder_hash;
  return out;
}

const std::string& crypt_password_file::hash_to_compare(std::string_view user) const {
  const auto found = hashes_.find(std::string{user});
  return found == hashes_.end() || is_lock_marker(found->second) ? decoy_hash_ : found->second;
}

bool crypt_password_file::accepts(std::string_view user, std::string_view password) const {
  const std::string& hash = hash_to_compare(user);
  const bool is_decoy = &hash == &decoy_hash_;
  // Reject a password with a zero byte, because crypt would ignore everything after that byte.
  if (password.contains('\0')) return false;
  const auto scratch = std::make_unique<crypt_data>();
  const char* computed = ::crypt_r(std::string{password}.c_str(), hash.c_str(), scratch.get());
  // On failure, crypt returns null or a text that starts with '*'.
  return computed != nullptr && computed[0] != '*' && constant_time_equal(computed, hash) && !is_decoy;
}

}  // namespace muster::grid::daemon
