#include "muster/os/daemon/text_file.hpp"

#include "muster/os/base/file.hpp"

namespace muster::os {

result<std::string> read_text_file(const std::filesystem::path& file, std::size_t bytes_max) {
  const auto content = read_file(file, bytes_max);
  if (!content) return fail(content.error());
  std::string text{content->begin(), content->end()};
  if (text.find('\0') != std::string::npos) {
    return fail(errc::invalid_argument, "'{}' has zero bytes, as text in UTF-16 does: save it as UTF-8", file.string());
  }
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";
  if (text.starts_with(byte_order_mark)) text.erase(0, byte_order_mark.size());
  return text;
}

}  // namespace muster::os
