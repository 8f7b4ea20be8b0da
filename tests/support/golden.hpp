#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include <fmt/ranges.h>

#include "muster/base/bytes.hpp"

namespace muster::tests {

[[nodiscard]] inline std::string as_hex(byte_view content) { return fmt::format("{:02x}", fmt::join(content, " ")); }

/// Reads tests/golden/NAME.hex, which has the encoded messages of one version of a protocol. All later versions of the
/// program must be able to decode them. A line `[name]` begins a message, whose bytes follow as pairs of hexadecimal
/// digits. Comments begin with #.
[[nodiscard]] std::map<std::string, bytes> golden(const std::string& name);

/// Expects that tests/golden/NAME.hex has exactly these messages. Each message must encode to the file's bytes, and
/// those bytes must decode to the message.
template <typename Message, typename Encode, typename Decode>
void expect_golden(const std::string& name, const std::map<std::string, Message>& messages, Encode&& encode,
                   Decode&& decode) {
  const auto file = golden(name);
  EXPECT_EQ(file.size(), messages.size())
      << "a message of " << name << ".hex is not in the test, or the other way round";
  for (const auto& [kind, message] : messages) {
    const auto found = file.find(kind);
    if (found == file.end()) {
      ADD_FAILURE() << name << ".hex has no " << kind << ": " << as_hex(encode(message));
      continue;
    }
    EXPECT_EQ(as_hex(encode(message)), as_hex(found->second)) << kind;
    const auto decoded = decode(found->second);
    if (decoded) {
      EXPECT_EQ(*decoded, message) << kind;
    } else {
      ADD_FAILURE() << kind << ": " << decoded.error().message;
    }
  }
}

}  // namespace muster::tests
