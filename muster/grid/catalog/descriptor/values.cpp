#include "muster/grid/catalog/descriptor/values.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "muster/base/trim.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

template <typename Number>
[[nodiscard]] std::optional<Number> parse_number(std::string_view text) noexcept {
  text = trim_blanks(text);
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  Number value{};
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, value);
  if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
  return value;
}

}  // namespace

std::string_view trim_blanks(std::string_view text) noexcept { return trim(text, " \t\r\n"); }

std::optional<std::int32_t> parse_integer(std::string_view text) noexcept { return parse_number<std::int32_t>(text); }

std::optional<float> parse_load_factor(std::string_view text) noexcept {
  const auto factor = parse_number<float>(text);
  return factor && std::isfinite(*factor) ? factor : std::nullopt;
}

std::optional<std::int32_t> parse_ice_version(std::string_view text) noexcept {
  if (text.empty()) return 0;
  std::int32_t number = 0;
  for (const std::int32_t weight : {10'000, 100, 1}) {
    const auto dot = text.find('.');
    const auto part = parse_integer(text.substr(0, dot)).value_or(-1);
    if (part < 0 || part > 99) break;
    number += part * weight;
    if (dot == std::string_view::npos) {
      if (weight == 10'000 || number < 10'000) break;  // reject a missing minor version, and major version 0
      return number;
    }
    text.remove_prefix(dot + 1);
  }
  return std::nullopt;
}

std::optional<activation_mode> parse_activation(std::string_view text) noexcept {
  if (text.empty() || text == "manual") return activation_mode::manual;
  if (text == "on-demand") return activation_mode::on_demand;
  if (text == "always") return activation_mode::always;
  if (text == "session") return activation_mode::session;
  return std::nullopt;
}

std::string quote_value(std::string_view text) {
  std::size_t size = std::min<std::size_t>(text.size(), 120);
  const auto continues_character = [](char byte) { return (static_cast<unsigned char>(byte) & 0xC0U) == 0x80U; };
  while (size != 0 && size != text.size() && continues_character(text[size])) --size;
  std::string out = "`";
  for (const char byte : text.substr(0, size)) out += static_cast<unsigned char>(byte) < ' ' ? '?' : byte;
  out += size == text.size() ? "'" : "...'";
  return out;
}

}  // namespace muster::grid::catalog::descriptor
