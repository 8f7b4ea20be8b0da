#include "muster/grid/catalog/descriptor/xml/encoding.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <cstdint>
#include <memory>

#include <iconv.h>

#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/descriptor/xml/position.hpp"

namespace muster::descriptor::xml {
namespace {

using namespace std::string_view_literals;

constexpr std::string_view utf8_bom = "\xEF\xBB\xBF";

/// Detects the encoding from the first bytes (XML 1.0, appendix F). Returns "" if these bytes do not reveal it.
std::string_view detect_encoding(std::string_view content) {
  if (content.starts_with(utf8_bom)) return "UTF-8";
  if (content.size() < 4) return {};
  if (content.starts_with("\0\0"sv)) return "UTF-32BE";
  if (content.substr(2).starts_with("\0\0"sv)) return "UTF-32LE";
  if (content.starts_with("\xFE\xFF") || content[0] == 0) return "UTF-16BE";
  if (content.starts_with("\xFF\xFE") || content[1] == 0) return "UTF-16LE";
  return {};
}

/// The part of `text` that is the XML declaration; empty if there is none.
std::string_view find_declaration(std::string_view text) {
  while (true) {
    text = trim_front(text, white_space);
    if (!text.starts_with("<!--")) break;
    const std::size_t comment_end = text.find("-->");
    if (comment_end == std::string_view::npos) return {};
    text.remove_prefix(comment_end + 3);
  }
  if (text.substr(0, text.find_first_of(white_space)) != "<?xml") return {};
  const std::string_view tag = text.substr(0, text.find('>') + 1);
  return tag.ends_with("?>") ? tag : std::string_view{};
}

/// The encoding that the XML declaration names, or else UTF-8. Reads the declaration as ASCII.
std::string declared_encoding(std::string_view content) {
  const std::string_view declaration = find_declaration(content);
  const std::size_t quote = declaration.find_first_of("\"'", declaration.find("encoding"));
  if (quote == std::string_view::npos) return "UTF-8";
  // Cut the name at a slash, because iconv would read a suffix such as //IGNORE as an option.
  std::string name{declaration.substr(quote + 1, declaration.find_first_of("\"'/", quote + 1) - quote - 1)};
  for (char& character : name) character = static_cast<char>(std::toupper(static_cast<unsigned char>(character)));
  if (name == "LATIN-1") return "ISO-8859-1";
  // Treat every declared UTF encoding as UTF-8. The declaration was readable as ASCII, so the file cannot be UTF-16 or
  // UTF-32.
  return name.empty() || name.starts_with("UTF") ? "UTF-8" : name;
}

result<std::string> convert(std::string_view file, std::string_view content, const std::string& encoding) {
  iconv_t handle = iconv_open("UTF-8", encoding.c_str());
  if (reinterpret_cast<std::intptr_t>(handle) == -1) {
    return fail(errc::invalid_argument, "{}:1:1: the encoding '{}' is unknown; save and declare the file as UTF-8",
                file, excerpt(encoding));
  }
  const std::unique_ptr<void, int (*)(iconv_t)> converter{handle, iconv_close};
  std::string text;
  char* input = const_cast<char*>(content.data());  // the cast is safe, because iconv only reads the input
  std::size_t input_left = content.size();
  while (input_left != 0) {
    std::array<char, 16384> buffer{};
    char* output = buffer.data();
    std::size_t output_left = buffer.size();
    const bool is_invalid =
        iconv(converter.get(), &input, &input_left, &output, &output_left) == SIZE_MAX && errno != E2BIG;
    text.append(buffer.data(), output);
    if (!is_invalid) continue;
    const auto message = fmt::format(
        "the byte 0x{:02X} is not valid {}; save the file as UTF-8, or name its encoding in the first line, such as "
        "<?xml version=\"1.0\" encoding=\"windows-1252\"?>",
        static_cast<unsigned char>(*input), encoding);
    return fail(error{errc::invalid_argument, with_position(file, position_after(text), message)});
  }
  return text;
}

void blank_out_declaration(std::string& text) {
  const std::string_view declaration = find_declaration(text);
  if (declaration.empty()) return;
  const auto begin = text.begin() + (declaration.data() - text.data());
  std::replace_if(begin, begin + std::ssize(declaration), [](char byte) { return byte != '\n' && byte != '\r'; }, ' ');
}

}  // namespace

result<std::string> decode_text(std::string_view file, std::string_view content, std::vector<std::string>& warnings) {
  const std::string detected{detect_encoding(content)};
  const std::string encoding = detected.empty() ? declared_encoding(content) : detected;
  auto text = convert(file, content, encoding);
  if (!text) return text;
  if (detected.empty() && *text != content && utf8_prefix_length(content) == content.size()) {
    warnings.push_back(with_position(file, {},
                                     fmt::format("the file looks like UTF-8, but is read as {} because it declares "
                                                 "that encoding; if it is UTF-8, correct its <?xml ...?> declaration",
                                                 encoding)));
  }
  if (text->starts_with(utf8_bom)) text->erase(0, utf8_bom.size());
  if (text->ends_with('\x1A')) text->pop_back();  // drop the end-of-file mark that Windows' `copy` appends
  blank_out_declaration(*text);
  return text;
}

}  // namespace muster::descriptor::xml
