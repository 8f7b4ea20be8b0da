#pragma once

#include <map>
#include <string>
#include <string_view>

#include "muster/grid/catalog/descriptor/xml/reader.hpp"

namespace muster::grid::catalog::descriptor::xml {

using memory_files = std::map<std::string, std::string>;  ///< path -> content

/// Reads the application whose main file is "a.xml".
inline result<loaded_application> read_from(const memory_files& files, const options& read_options = {}) {
  const auto source = [&](const std::string& path, std::size_t) -> result<source_file> {
    if (!files.contains(path)) return fail(errc::not_found, "cannot read '{}'", path);
    return source_file{path, files.at(path)};
  };
  return read_application("a.xml", source, read_options);
}

inline std::string refusal_of(const memory_files& files, const options& read_options = {}) {
  const auto loaded = read_from(files, read_options);
  return loaded ? "not refused" : loaded.error().message;
}

// The next three functions wrap `content` in XML elements, so that it begins at line 2, column 1.
inline std::string in_icegrid(std::string_view content) { return fmt::format("<icegrid>\n{}</icegrid>", content); }

inline std::string in_app(std::string_view content) {
  return fmt::format("<icegrid><application name='A'>\n{}</application></icegrid>", content);
}

inline std::string in_one_server(std::string_view content) {
  return fmt::format(
      "<icegrid><application name='A'><node name='n.1'><server id='S' exe='x'>\n{}</server></node></application>"
      "</icegrid>",
      content);
}

inline std::string repeated(std::string_view part, std::size_t times) {
  std::string text;
  for (; times != 0; --times) text += part;
  return text;
}

}  // namespace muster::grid::catalog::descriptor::xml
