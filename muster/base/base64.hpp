#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "muster/base/bytes.hpp"

namespace muster {

/// Encodes any bytes in the standard alphabet, with padding and without line breaks (RFC 4648, section 4).
[[nodiscard]] std::string to_base64(std::string_view plain);
[[nodiscard]] std::string bytes_to_base64(byte_view plain);

/// Decodes Base64. Ignores the padding, which may be missing, and the bits after the last whole byte. Returns nullopt
/// if any other character is not in the standard alphabet; that includes white space.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
/// Like `from_base64`, but returns an empty vector if the text is not Base64.
[[nodiscard]] bytes bytes_from_base64(std::string_view text);

}  // namespace muster
