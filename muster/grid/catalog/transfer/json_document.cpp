#include "muster/grid/catalog/transfer/json_document.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include <boost/json/parser.hpp>

#include "muster/base/json_output.hpp"
#include "muster/base/utf8.hpp"

namespace muster::grid::catalog::transfer {
namespace {

/// Refuses an object that has two members with the same name; Boost's parser would silently keep the later one. `text`
/// must be valid JSON.
result<void> check_unique_names(std::string_view text) {
  std::vector<std::set<std::string_view>> open_objects;
  std::string_view last_string;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      const std::size_t start = ++i;
      while (text[i] != '"') i += text[i] == '\\' ? 2U : 1U;
      last_string = text.substr(start, i - start);
    } else if (text[i] == '{') {
      open_objects.emplace_back();
    } else if (text[i] == '}') {
      open_objects.pop_back();
    } else if (text[i] == ':' && !open_objects.back().insert(last_string).second) {
      return fail(errc::invalid_argument, "line {}: \"{}\" appears twice in one object", line_number_at(text, i),
                  last_string);
    }
  }
  return {};
}

bool is_flat_object(const boost::json::value& value) {
  return value.is_object() &&
         std::ranges::all_of(value.get_object(), [](const auto& member) { return member.value().is_primitive(); });
}

void append_indented(std::string& out, const boost::json::value& value, const std::string& indent) {
  const std::string inner_indent = indent + "  ";
  if (const auto* object = value.if_object(); object != nullptr && !object->empty()) {
    for (const auto& member : *object) {
      out +=
          fmt::format("{}\n{}{}: ", &member == object->begin() ? '{' : ',', inner_indent, serialize_json(member.key()));
      append_indented(out, member.value(), inner_indent);
    }
    out += fmt::format("\n{}}}", indent);
  } else if (const auto* list = value.if_array(); list != nullptr && !list->empty()) {
    for (const auto& element : *list) {
      out += fmt::format("{}\n{}", &element == list->begin() ? '[' : ',', inner_indent);
      if (is_flat_object(element)) {
        out += serialize_json(element);
      } else {
        append_indented(out, element, inner_indent);
      }
    }
    out += fmt::format("\n{}]", indent);
  } else {
    out += serialize_json(value);
  }
}

}  // namespace

std::size_t line_number_at(std::string_view text, std::size_t offset) {
  return 1 + static_cast<std::size_t>(std::ranges::count(text.substr(0, offset), '\n'));
}

result<boost::json::value> parse_document(std::string_view text) {
  if (text.contains('\0')) {
    return fail(errc::invalid_argument, "the file is binary or in UTF-16; it must be JSON in UTF-8");
  }
  text = without_byte_order_mark(text);
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;
  boost::json::parser parser{{}, options};
  boost::json::error_code parse_error;
  const std::size_t end = parser.write(text.data(), text.size(), parse_error);
  if (parse_error) {
    return fail(errc::invalid_argument, "line {}: {}; expected one JSON document, as muster db export writes it",
                line_number_at(text, end), parse_error.message());
  }
  if (auto checked = check_unique_names(text); !checked) return fail(checked.error());
  return parser.release();
}

std::string write_document(const boost::json::value& document) {
  std::string out;
  append_indented(out, document, "");
  out += '\n';
  return out;
}

}  // namespace muster::grid::catalog::transfer
