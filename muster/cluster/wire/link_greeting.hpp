#pragma once

#include <map>
#include <string>
#include <vector>

#include "muster/base/bytes.hpp"
#include "muster/cluster/options.hpp"

namespace muster::cluster {

/// The information about itself that a node sends when it offers or accepts a link. Internal to this folder.
struct link_greeting {
  /// The settings on which all members must agree, or else a singleton may run twice. The keys are the names shown in
  /// the log, usually those of the properties.
  std::map<std::string, std::string> settings{};
  bool is_current{false};  ///< false if the node runs 0.5.0 or earlier, and must be refused

  friend bool operator==(const link_greeting&, const link_greeting&) = default;
};

[[nodiscard]] link_greeting greeting_of(const options& own);
/// Encodes a greeting as a byte of flags, a count (LEB128), and that many pairs of texts. The flags are always 3.
/// Release 0.5.0 and earlier ones do not set bit 1.
[[nodiscard]] bytes encode(const link_greeting& greeting);
/// Parses a greeting. Returns an empty greeting for malformed input.
[[nodiscard]] link_greeting decode_link_greeting(byte_view input);

struct differing_setting {
  std::string name;
  std::string here;
  std::string there;
};
/// Returns the settings that occur in both greetings, but with different values.
[[nodiscard]] std::vector<differing_setting> differences(const link_greeting& own, const link_greeting& other);

}  // namespace muster::cluster
