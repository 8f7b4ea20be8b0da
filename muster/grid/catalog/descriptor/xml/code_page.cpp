#include "muster/grid/catalog/descriptor/xml/code_page.hpp"

#include <cerrno>
#include <cstddef>
#include <cstdint>

#include <iconv.h>

namespace muster::grid::catalog::descriptor::xml {
namespace {

// The two values in `XML_Encoding::map` that are not code points.
constexpr int invalid_byte = -1;
constexpr int first_of_two_bytes = -2;

/// Returns the code point of the character in the first `size` bytes, or one of the two values above.
int code_point_of(iconv_t converter, const char* bytes, std::size_t size) {
  char* input = const_cast<char*>(bytes);  // iconv only reads the input
  wchar_t character{};
  char* output = reinterpret_cast<char*>(&character);
  std::size_t output_left = sizeof(character);
  const bool is_converted = iconv(converter, &input, &size, &output, &output_left) != SIZE_MAX;
  const bool is_incomplete = !is_converted && errno == EINVAL;
  // Flush and reset the converter. For windows-1255, it holds back a letter because an accent could follow.
  iconv(converter, nullptr, nullptr, &output, &output_left);
  if (is_incomplete) return first_of_two_bytes;
  return is_converted && output_left == 0 ? static_cast<int>(character) : invalid_byte;
}

}  // namespace

int describe_code_page(void* /*unused*/, const char* name, XML_Encoding* description) {
  iconv_t converter = iconv_open("WCHAR_T", name);
  if (reinterpret_cast<std::intptr_t>(converter) == -1) return XML_STATUS_ERROR;
  for (int value = 0; value < 256; ++value) {
    const auto byte = static_cast<char>(value);
    const int code_point = code_point_of(converter, &byte, 1);
    // Shift_JIS has a yen sign in place of the backslash, but most files that declare it mean a backslash.
    description->map[value] = value < 0x80 && code_point != value ? invalid_byte : code_point;
  }
  description->data = converter;
  description->convert = [](void* data, const char* bytes) {
    const int code_point = code_point_of(data, bytes, 2);
    return code_point == first_of_two_bytes ? invalid_byte : code_point;
  };
  description->release = [](void* data) { iconv_close(data); };
  return XML_STATUS_OK;
}

}  // namespace muster::grid::catalog::descriptor::xml
