#pragma once

#include <string_view>

#include "muster/grid/catalog/descriptor/xml/reader.hpp"

namespace muster::grid::front_end::api {

/// Reads the application in a request's body: one XML file, or a JSON object with `files` (path to text), `main`,
/// `targets` and `variables`. An `<include>` finds only those files. Fails with `invalid_argument`.
[[nodiscard]] result<catalog::descriptor::xml::loaded_application> read_application_body(
    std::string_view body, catalog::descriptor::xml::options options = {});

}  // namespace muster::grid::front_end::api
