#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace muster {

/// The length in bytes (1 to 4) of the first character of `text`. Returns 0 if the text is empty or that character is
/// invalid. RFC 3629 forbids, for example, overlong forms, surrogates and code points above U+10FFFF.
[[nodiscard]] std::size_t utf8_length(std::string_view text) noexcept;

/// The length in bytes of the longest prefix that is valid UTF-8.
[[nodiscard]] std::size_t utf8_prefix_length(std::string_view text) noexcept;

/// Returns `text` without the UTF-8 byte order mark that some editors put at the start of a file.
[[nodiscard]] std::string_view without_byte_order_mark(std::string_view text) noexcept;

/// Writes each byte that is not valid UTF-8 as `\xNN`, so that names that differ only in such bytes stay distinct.
[[nodiscard]] std::string escape_invalid_utf8(std::string_view text);

/// Appends `character`, which must be a Unicode scalar value.
void append_utf8(std::string& out, char32_t character);

}  // namespace muster
