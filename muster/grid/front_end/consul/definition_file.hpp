#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "muster/base/result.hpp"
#include "muster/grid/catalog/registration.hpp"

namespace muster::grid::front_end::consul {

enum class file_syntax : std::uint8_t { json, hcl };

struct definition_file {
  std::vector<catalog::service_edit> edits{};
  std::vector<std::string> ignored_settings{};  ///< settings in the file that configure Consul's own agent
};

/// Reads a Consul configuration file that defines services and checks. It is safe for untrusted input.
[[nodiscard]] result<definition_file> read_definition_file(std::string_view text, file_syntax syntax);

}  // namespace muster::grid::front_end::consul
