#include "muster/grid/catalog/descriptor/xml/position.hpp"

#include "muster/base/format.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::catalog::descriptor::xml {

position position_after(std::string_view text, position start) {
  char previous = 0;
  for (const char byte : text) {
    const bool continues_character = (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U;
    if (byte == '\r' || (byte == '\n' && previous != '\r')) {
      start = {start.line + 1, 1};
    } else if (byte != '\n' && !continues_character) {
      ++start.column;
    }
    previous = byte;
  }
  return start;
}

std::string with_position(std::string_view file, position location, std::string_view message) {
  return fmt::format("{}:{}:{}: {}", file, location.line, location.column, message);
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t quoted_bytes_max = 80;
  const std::string_view line = text.substr(0, text.find_first_of("\r\n"));
  const std::size_t size = utf8_prefix_length(line.substr(0, quoted_bytes_max));
  return fmt::format("{}{}", line.substr(0, size), size < line.size() ? "..." : "");
}

}  // namespace muster::grid::catalog::descriptor::xml
