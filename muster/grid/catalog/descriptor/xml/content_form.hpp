#pragma once

#include <cstdint>

namespace muster::grid::catalog::descriptor::xml {

enum class content_form : std::uint8_t {
  bytes,         ///< the file as it was saved; its byte order mark or XML declaration gives the encoding
  decoded_text,  ///< UTF-8, such as a JSON string; the encoding in the XML declaration no longer applies
};

}  // namespace muster::grid::catalog::descriptor::xml
