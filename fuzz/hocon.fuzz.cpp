// Fuzzes the reader of HOCON configuration files.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "fuzz/target.hpp"
#include "muster/base/invariant.hpp"
#include "muster/config/hocon.hpp"

namespace fuzz_hocon {
namespace {

std::string in_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char character : text) {
    const auto byte = static_cast<unsigned char>(character);
    if (byte < 0x20) {
      out += fmt::format("\\u{:04x}", byte);
    } else {
      if (character == '"' || character == '\\') out += '\\';
      out += character;
    }
  }
  return out + '"';
}

void run(const std::uint8_t* data, std::size_t size) {
  const std::string_view text{reinterpret_cast<const char*>(data), size};
  const muster::config::hocon_bounds bounds{.text_bytes_max = std::size_t{16} * 1024 * 1024};
  const auto values = muster::config::read_hocon(text, "input", bounds);
  if (!values) {
    MUSTER_INVARIANT(values.error().message.starts_with("input"), "an error message names the position");
    return;
  }
  // Write the values as JSON and read them back. A name such as "a.b" becomes one quoted key, not nested objects.
  std::string json = "{";
  for (const auto& [name, value] : *values) json += in_quotes(name) + ": " + in_quotes(value) + ",\n";
  const auto round_trip = muster::config::read_hocon(json + "}", "output", bounds);
  MUSTER_INVARIANT(round_trip && *round_trip == *values, "a round trip gives the same value");
}

const fuzz::target registered{"hocon", run};

}  // namespace
}  // namespace fuzz_hocon
