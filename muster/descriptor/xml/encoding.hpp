#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::descriptor::xml {

/// Converts the content of an XML file to UTF-8. UTF-16, UTF-32, and UTF-8 with a byte order mark are detected from the
/// first bytes, because editors do not change the XML declaration when they save in another encoding. For other files
/// the declaration names the encoding. Comments and empty lines may come before the declaration. The default is UTF-8.
///
/// In the result, spaces replace the declaration, so lines and columns stay as they were. Fails with `invalid_argument`
/// for an unknown encoding, or with the position of the first byte that is not valid in the encoding.
[[nodiscard]] result<std::string> decode_text(std::string_view file, std::string_view content,
                                              std::vector<std::string>& warnings);

}  // namespace muster::descriptor::xml
