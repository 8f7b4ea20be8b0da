#pragma once

#include <span>
#include <string>
#include <variant>
#include <vector>

#include "apps/common/show_text.hpp"
#include "muster/base/result.hpp"

namespace muster::apps {

class verb_parser;

struct make_authority {
  std::string folder;
  int days{7300};
  bool writes_json{};
};

struct make_certificate {
  std::string name;
  bool is_for_server{false};
  bool forbids_programs{false};
  std::vector<std::string> hosts;
  std::string authority_folder;
  std::string folder;  ///< the output directory; defaults to `name`
  int days{1825};
  bool writes_json{};
};

struct renew_certificate {
  std::string certificate;  ///< the existing certificate's file or directory
  std::string authority_folder;
  std::string old_authority_folder;  ///< defaults to `authority_folder`
  std::string folder;
  int days{0};  ///< 0 for the lifetime of the existing certificate
  bool writes_json{};
};

using tls_command = std::variant<show_text, make_authority, make_certificate, renew_certificate>;

/// Parses the arguments after `tls`. Wrong usage fails with `invalid_argument` and a one-sentence message.
[[nodiscard]] result<tls_command> parse_tls(std::span<const std::string> arguments);

/// Declares `muster tls` and its verbs. Parsing a verb sets `parsed`.
void declare_tls(verb_parser& tls, tls_command& parsed);

}  // namespace muster::apps
