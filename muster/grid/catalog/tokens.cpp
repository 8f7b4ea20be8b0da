#include "muster/grid/catalog/tokens.hpp"

#include <algorithm>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/base/codec.hpp"
#include "muster/grid/catalog/row_codec.hpp"

namespace muster::grid::catalog {
namespace {

constexpr std::uint8_t token_format = 1;
constexpr std::size_t tokens_max = 1000;
constexpr std::size_t token_name_bytes_max = 100;
constexpr std::size_t token_hash_digits = 64;

const stored_token* find_token_named(const token_map& stored, std::string_view name) {
  for (const auto& entry : stored) {
    if (entry.value.content.name == name) return &entry.value;
  }
  return nullptr;
}

result<void> check_token(const access_token& token) {
  if (token.name.empty() || token.name.size() > token_name_bytes_max || !is_word_with("-_.@", token.name)) {
    return fail(errc::invalid_argument,
                "a token's name must consist of 1 to {} letters, digits or the characters \"-_.@\"",
                token_name_bytes_max);
  }
  if (token.right != "read" && token.right != "register" && token.right != "admin") {
    return fail(errc::invalid_argument, "a token's right must be read, register or admin");
  }
  if (token.hash.size() != token_hash_digits || token.hash.find_first_not_of("0123456789abcdef") != token.hash.npos) {
    return fail(errc::invalid_argument, "a token's hash must have {} lower-case hexadecimal digits", token_hash_digits);
  }
  return {};
}

}  // namespace

result<void> apply_token(token_map& stored, const put_token& change, std::uint64_t serial, std::vector<row>& rows) {
  const auto& token = change.token;
  if (auto valid = check_token(token); !valid) return valid;
  if (find_token_named(stored, token.name) != nullptr) {
    return fail(errc::already_exists, "a token named '{}' exists already", token.name);
  }
  if (const auto* other = stored.get(token.hash)) {
    return fail(errc::already_exists,
                "token '{}' was not added, because it has the same hash as token '{}'; give each token its own secret",
                token.name, other->content.name);
  }
  if (stored.size() >= tokens_max) {
    return fail(errc::limit_exceeded,
                "token '{}' was not added, because a grid holds at most {} tokens; remove unused ones with `muster "
                "token remove`",
                token.name, tokens_max);
  }
  const stored_token entry{token, serial};
  rows.push_back(row_of(entry));
  stored.put(token.hash, entry);
  return {};
}

result<void> apply_token(token_map& stored, const remove_token& change, std::vector<row>& rows) {
  const auto* found = find_token_named(stored, change.name);
  if (found == nullptr) return fail(errc::not_found, "no token is named '{}'; see `muster token list`", change.name);
  rows.push_back(erasure_row(table::tokens, found->row_key));
  stored.erase(std::string{found->content.hash});
  return {};
}

std::vector<access_token> list_of(const token_map& stored) {
  std::vector<access_token> out;
  for (const auto& entry : stored) out.push_back(entry.value.content);
  std::ranges::sort(out, {}, &access_token::name);
  return out;
}

row row_of(const stored_token& record) {
  byte_writer out;
  out.u8(token_format);
  for (const auto* text : {&record.content.name, &record.content.right, &record.content.hash}) out.string(*text);
  return {static_cast<std::uint8_t>(table::tokens), record.row_key, std::move(out).take()};
}

result<access_token> decode_token(byte_view input) {
  byte_reader in{input};
  if (const auto format = in.u8(); !input.empty() && format != token_format) {
    return fail(errc::incompatible, "a token has format {}, but this version supports only format {}; upgrade Muster",
                format, token_format);
  }
  access_token out{std::string{in.string()}, std::string{in.string()}, std::string{in.string()}};
  if (const auto finished = in.finish("a token"); !finished) return fail(finished.error());
  return out;
}

}  // namespace muster::grid::catalog
