#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>

namespace fuzz {

/// Each <name>.fuzz.cpp defines one static object of this type, in a namespace of its own. That adds its function to
/// the program's targets.
struct target {
  using function = void (*)(const std::uint8_t* data, std::size_t size);

  target(std::string_view name, function run) { all().emplace(name, run); }

  [[nodiscard]] static std::map<std::string_view, function>& all() {
    static std::map<std::string_view, function> by_name;
    return by_name;
  }
};

}  // namespace fuzz
