#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace muster::grid::catalog::descriptor::xml {

/// A place in a file. Both numbers begin at 1; a column is one character.
struct position {
  std::size_t line{1};
  std::size_t column{1};
};

/// The position just after the UTF-8 string `text`, if the string begins at `start`.
[[nodiscard]] position position_after(std::string_view text, position start = {});

/// `file:line:column: message`, the form that editors understand.
[[nodiscard]] std::string with_position(std::string_view file, position location, std::string_view message);

/// The beginning of `text`, short enough to be quoted in a message of one line.
[[nodiscard]] std::string excerpt(std::string_view text);

/// The characters that XML calls white space.
inline constexpr std::string_view white_space = " \t\r\n";

}  // namespace muster::grid::catalog::descriptor::xml
