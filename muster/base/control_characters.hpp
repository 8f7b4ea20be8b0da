#pragma once

#include <string>
#include <string_view>

/// Functions that keep users' text from sending escape sequences to a terminal. The *control characters* are U+0000 to
/// U+001F and U+007F to U+009F. A byte that is not valid UTF-8 also counts, because a terminal with another encoding
/// may interpret it as a control character.
namespace muster {

[[nodiscard]] bool has_control_character(std::string_view text) noexcept;

/// Writes each byte of a control character as `\xNN`, but leaves tabs as they are.
[[nodiscard]] std::string printable(std::string_view text);

/// Writes U+007F to U+009F in a JSON text as `\u00NN`. JSON allows them unescaped, so libraries leave them.
[[nodiscard]] std::string escape_controls_in_json(std::string json);

}  // namespace muster
