#pragma once

#include "muster/grid/catalog/descriptor/xml/expat.hpp"

namespace muster::grid::catalog::descriptor::xml {

/// An `XML_UnknownEncodingHandler` that describes the encoding `name`, such as windows-1252, with iconv. Expat then
/// refuses each byte that is not part of a character of one or two bytes, and each ASCII byte that stands for another
/// character. Fails if iconv does not know the name.
[[nodiscard]] int describe_code_page(void* unused, const char* name, XML_Encoding* description);

}  // namespace muster::grid::catalog::descriptor::xml
