#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "muster/base/result.hpp"

namespace muster::descriptor::xml {

/// Converts the content of an XML file to UTF-8. If the first bytes show UTF-16, UTF-32 or a UTF-8 byte order mark, the
/// XML declaration is ignored, because editors do not update it when they save in another encoding. Otherwise the
/// declaration names the encoding; the default is UTF-8. Comments and empty lines may come before the declaration.
///
/// In the result, spaces replace the declaration, so lines and columns stay as they were. Fails with `invalid_argument`
/// if the encoding is unknown or a byte is not valid in it. The error gives that byte's position.
/// `file` is the file's name, and is used only in errors and warnings.
[[nodiscard]] result<std::string> decode_text(std::string_view file, std::string_view content,
                                              std::vector<std::string>& warnings);

}  // namespace muster::descriptor::xml
