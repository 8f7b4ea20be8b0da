#pragma once

#include <span>
#include <string>
#include <variant>
#include <vector>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::config {

struct make_authority {
  std::string folder;
  int days{7300};
};

struct make_certificate {
  std::string name;
  bool is_for_server{false};
  std::vector<std::string> hosts;
  std::string authority_folder;
  std::string folder;  ///< if empty, the name
  int days{1825};
};

using tls_command = std::variant<show_text, make_authority, make_certificate>;

/// Parses the arguments after `tls`. Wrong usage fails with `invalid_argument` and one sentence.
[[nodiscard]] result<tls_command> parse_tls(std::span<const std::string> arguments);

}  // namespace muster::config
