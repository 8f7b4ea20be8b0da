#pragma once

#include <cstdint>
#include <string>
#include <vector>
#include "muster/base/result.hpp"
#include "muster/grid/catalog/named_map.hpp"
#include "muster/grid/catalog/row.hpp"

namespace muster::grid::catalog {

/// A bearer token that all replicas and agents accept. The order of the members is the stored format.
struct access_token {
  std::string name{};
  std::string right{};  ///< `read`, `register` or `admin`
  std::string hash{};   ///< the SHA-256 of the token, in lower-case hexadecimal digits

  friend bool operator==(const access_token&, const access_token&) = default;
};

struct stored_token {
  access_token content{};
  std::uint64_t row_key{0};
};

/// The tokens, keyed by their hashes.
using token_map = named_map<stored_token>;

/// Adds a token. Fails with `already_exists` if another token has the name or the hash.
struct put_token {
  access_token token{};
};
struct remove_token {
  std::string name{};
};

[[nodiscard]] result<void> apply_token(token_map& stored, const put_token& change, std::uint64_t serial,
                                       std::vector<row>& rows);
[[nodiscard]] result<void> apply_token(token_map& stored, const remove_token& change, std::vector<row>& rows);

/// Returns all tokens, sorted by name.
[[nodiscard]] std::vector<access_token> list_of(const token_map& stored);

[[nodiscard]] row row_of(const stored_token& record);
/// Decodes a token's row. Fails with `corrupt` or `incompatible`.
[[nodiscard]] result<access_token> decode_token(byte_view input);

}  // namespace muster::grid::catalog
