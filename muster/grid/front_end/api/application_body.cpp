#include "muster/grid/front_end/api/application_body.hpp"

#include <algorithm>
#include <sstream>

#include "muster/base/trim.hpp"
#include "muster/base/utf8.hpp"
#include "muster/grid/front_end/api/json_text.hpp"

namespace muster::grid::front_end::api {
namespace {

namespace json = boost::json;
namespace xml = catalog::descriptor::xml;

// Errors and warnings repeat these names, and each target or variable takes many times the memory of its text.
constexpr std::size_t name_bytes_max = 4096;
constexpr std::size_t options_max = 1000;

bool is_name(const json::value& value) { return value.is_string() && value.get_string().size() <= name_bytes_max; }

struct carried_files {
  std::map<std::string, std::string> texts;
  std::string main;
  xml::content_form form{xml::content_form::decoded_text};
};

/// Resolves `.` and `..` lexically, without using the file system.
std::string normal_path(const std::string& path) {
  std::vector<std::string> parts;
  std::istringstream input{path};
  for (std::string part; std::getline(input, part, '/');) {
    if (part == ".." && !parts.empty() && parts.back() != "..") {
      parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.push_back(part);
    }
  }
  return fmt::format("{}{}", path.starts_with('/') ? "/" : "", fmt::join(parts, "/"));
}

/// Reads one member of the JSON body into `files` or `options`. Returns false for an unknown member, one of the
/// wrong type, or a name that is too long.
bool read_body_member(std::string_view key, const json::value& value, carried_files& files, xml::options& options) {
  if (key == "main" && is_name(value)) {
    files.main = std::string_view{value.get_string()};
    return true;
  }
  if (key == "targets" && value.is_array() && std::ranges::all_of(value.get_array(), is_name)) {
    for (const auto& target : value.get_array()) options.targets.emplace_back(target.get_string());
    return true;
  }
  if ((key != "files" && key != "variables") || !value.is_object()) return false;
  for (const auto& entry : value.get_object()) {
    if (!entry.value().is_string() || entry.key().size() > name_bytes_max) return false;
    const std::string name{entry.key()};
    (key == "files" ? files.texts[normal_path(name)] : options.variables[name]) =
        std::string_view{entry.value().get_string()};
  }
  return true;
}

result<carried_files> unpack_body(std::string_view body, xml::options& options) {
  const auto text = trim_front(without_byte_order_mark(body), " \t\r\n");
  if (text.empty()) return fail(errc::invalid_argument, "the request has no application in its body");
  if (!text.starts_with('{')) return carried_files{{{"body", std::string{body}}}, "body", xml::content_form::bytes};

  const auto parsed = parse_json_body(without_byte_order_mark(body), /*depth_max=*/8);
  if (!parsed) return fail(parsed.error());
  carried_files files;
  for (const auto& member : parsed->as_object()) {
    if (read_body_member(member.key(), member.value(), files, options)) continue;
    return fail(errc::invalid_argument,
                "the body may have only 'files' and 'variables' (objects of strings), 'main' (a string) and 'targets' "
                "(an array of strings), with names of at most {} bytes",
                name_bytes_max);
  }
  if (options.targets.size() + options.variables.size() > options_max) {
    return fail(errc::invalid_argument, "the request has more than {} targets and variables", options_max);
  }
  if (files.main.empty() && files.texts.size() == 1) files.main = files.texts.begin()->first;
  if (files.main.empty()) return fail(errc::invalid_argument, "'main' must name one of the body's 'files'");
  return files;
}

}  // namespace

result<xml::loaded_application> read_application_body(std::string_view body, xml::options options) {
  const auto files = unpack_body(body, options);
  if (!files) return fail(files.error());
  const auto find_file = [&](const std::string& path, std::size_t bytes_max) -> result<xml::source_file> {
    if (path.size() > name_bytes_max) return fail(errc::invalid_argument, "a path exceeds {} bytes", name_bytes_max);
    const auto found = files->texts.find(normal_path(path));
    if (found == files->texts.end()) {
      return fail(errc::invalid_argument, "the request carries no file '{}'; add it to 'files' in a JSON body", path);
    }
    if (found->second.size() > bytes_max) {
      return fail(errc::invalid_argument, "the application's files are too large: '{}' exceeds their total size limit",
                  path);
    }
    return xml::source_file{found->first, found->second, files->form};
  };
  return xml::read_application(files->main, find_file, options);
}

}  // namespace muster::grid::front_end::api
