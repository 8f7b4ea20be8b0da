#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "muster/base/bytes.hpp"

namespace muster::net::testing {

inline std::string ice_int(std::size_t value) {
  std::string out;
  for (const unsigned shift : {0U, 8U, 16U, 24U}) out += static_cast<char>(value >> shift);
  return out;
}

inline std::string ice_string(const std::string& text) {
  return (text.size() < 255 ? std::string(1, static_cast<char>(text.size())) : '\xff' + ice_int(text.size())) + text;
}

inline std::string ice_encapsulation(const std::string& content, char encoding_minor = 1) {
  return ice_int(content.size() + 6) + '\1' + encoding_minor + content;
}

inline bytes ice_message(char type, const std::string& body) {
  const std::string text = std::string{"IceP\1\0\1\0", 8} + type + '\0' + ice_int(body.size() + 14) + body;
  return {text.begin(), text.end()};
}

/// A request as an Ice client sends it.
struct ice_call {
  std::uint32_t id{7};
  std::string name{"node"};
  std::string category{};
  std::string facet{};
  std::string operation{"ice_ping"};
  std::string parameters{};
  char encoding_minor{1};

  [[nodiscard]] std::string target() const {
    const std::string facets = facet.empty() ? std::string(1, '\0') : '\1' + ice_string(facet);
    return ice_string(name) + ice_string(category) + facets + ice_string(operation);
  }
  [[nodiscard]] std::string without_id() const {
    const std::string context = '\1' + ice_string("who") + ice_string("probe");
    return target() + '\0' + context + ice_encapsulation(parameters, encoding_minor);
  }
  [[nodiscard]] bytes message() const { return ice_message(0, ice_int(id) + without_id()); }
};

}  // namespace muster::net::testing
