#include "muster/grid/catalog/transfer/text_format.hpp"

#include <algorithm>
#include <concepts>
#include <map>
#include <utility>

#include <fmt/ranges.h>

#include "muster/base/utf8.hpp"
#include "muster/grid/catalog/transfer/json_document.hpp"
#include "muster/grid/catalog/transfer/records.hpp"

namespace muster::grid::catalog::transfer {
namespace {

namespace json = boost::json;

constexpr const char* format_name = "muster-registry";
constexpr std::int64_t text_format_version = 1;

class json_writer {
 public:
  template <typename Record>
  static json::object write_record(const Record& value, json::object out) {
    const name_list names = names_of(value);
    std::size_t index = 0;
    std::apply([&](const auto&... members) { (add_unless_empty(out, names.at(index++), write(members)), ...); },
               members_of(value));
    return out;
  }

 private:
  static void add_unless_empty(json::object& out, std::string_view name, json::value value) {
    const bool is_empty = value.is_null() || value == "" || value == json::array() || value == json::object();
    if (!is_empty) out[name] = std::move(value);
  }

  static json::value write(const std::string& value) { return json::string(value); }

  template <typename Value>
  static json::value write(const Value& value) {
    if constexpr (std::integral<Value>) {
      return value;
    } else if constexpr (std::is_enum_v<Value>) {
      return json::string(to_string(value));
    } else {
      return write_record(value, json::object());
    }
  }

  template <typename Element>
  static json::value write(const std::vector<Element>& list) {
    json::array out;
    for (const auto& element : list) out.push_back(write(element));
    return out;
  }

  template <typename Element>
  static json::value write(const std::map<std::string, Element>& map) {
    json::object out;
    for (const auto& [name, element] : map) out[name] = write(element);
    return out;
  }

  template <typename Base>
  static json::value write(const std::shared_ptr<Base>& instance) {
    json::value out;
    find_class<Base>([&]<typename Class>(Class*) {
      const auto* derived = dynamic_cast<const Class*>(instance.get());
      if (derived != nullptr) out = write_record(*derived, json::object{{"class", Class::ice_staticId()}});
      return derived != nullptr;
    });
    return out;
  }
};

/// Reads structs from JSON, and keeps the first error. `path` locates a value, for example `.objects[2].type`.
class json_reader {
 public:
  /// Reads the JSON object `from` into the struct `to`. `extra` lists further allowed members, which the caller reads
  /// itself.
  template <typename Record>
  void read_record(const json::value& from, Record& to, const std::string& path, const name_list& extra) {
    if (!from.is_object()) return refuse(path, "expected an object");
    const name_list names = concat_names(names_of(to), extra);
    check_names(from.get_object(), names, path);
    std::size_t index = 0;
    std::apply(
        [&](const auto&... members) { (this->read_member(from.get_object(), names.at(index++), members, path), ...); },
        members_of(std::as_const(to)));
  }

  [[nodiscard]] const result<void>& outcome() const { return outcome_; }

 private:
  void refuse(const std::string& path, std::string_view reason) {
    if (outcome_) outcome_ = fail(errc::invalid_argument, "{}: {}", path, reason);
  }

  static std::string member_path(const std::string& path, std::string_view name) {
    return fmt::format("{}.{}", path, name);
  }

  void check_names(const json::object& from, const name_list& names, const std::string& path) {
    for (const auto& entry : from) {
      const std::string_view name = entry.key();
      if (std::ranges::contains(names, name)) continue;
      return refuse(member_path(path, name), fmt::format("no such member; the members are {}", fmt::join(names, ", ")));
    }
  }

  template <typename Member>
  void read_member(const json::object& from, std::string_view name, const Member& to, const std::string& path) {
    if (const auto* value = from.if_contains(name)) {
      // `members_of` gives const references, but the record itself is not const, so the cast is safe.
      read(*value, const_cast<Member&>(to), member_path(path, name));
    } else if (std::same_as<Member, bool>) {
      refuse(member_path(path, name), "this member is missing; it must be true or false");
    }
  }

  void read(const json::value& from, std::string& to, const std::string& path) {
    if (!from.is_string()) return refuse(path, "expected a string");
    to.assign(from.get_string().data(), from.get_string().size());
  }

  void read(const json::value& from, bool& to, const std::string& path) {
    if (!from.is_bool()) return refuse(path, "expected true or false");
    to = from.get_bool();
  }

  template <typename Value>
  void read(const json::value& from, Value& to, const std::string& path) {
    if constexpr (std::integral<Value>) {
      if (!from.is_int64() || !std::in_range<Value>(from.get_int64())) {
        return refuse(path, fmt::format("expected a {}-bit whole number", 8 * sizeof(Value)));
      }
      to = static_cast<Value>(from.get_int64());
    } else if constexpr (std::is_enum_v<Value>) {
      const auto& names = names_of(to);
      const auto* found = std::ranges::find(names, from.is_string() ? std::string_view{from.get_string()} : "");
      if (found == names.end()) return refuse(path, fmt::format("expected one of {}", fmt::join(names, ", ")));
      to = static_cast<Value>(found - names.begin());
    } else {
      read_record(from, to, path, /*extra=*/{});
    }
  }

  template <typename Element>
  void read(const json::value& from, std::vector<Element>& to, const std::string& path) {
    if (!from.is_array()) return refuse(path, "expected a list");
    for (std::size_t i = 0; i < from.get_array().size() && outcome_; ++i) {
      read(from.get_array()[i], to.emplace_back(), fmt::format("{}[{}]", path, i));
    }
  }

  template <typename Element>
  void read(const json::value& from, std::map<std::string, Element>& to, const std::string& path) {
    if (!from.is_object()) return refuse(path, "expected an object");
    for (const auto& entry : from.get_object()) {
      read(entry.value(), to[std::string(entry.key())], member_path(path, entry.key()));
    }
  }

  template <typename Base>
  void read(const json::value& from, std::shared_ptr<Base>& to, const std::string& path) {
    if (from.is_null()) return;
    const auto* class_name = from.is_object() ? from.get_object().if_contains("class") : nullptr;
    name_list allowed_classes;
    const bool is_known = find_class<Base>([&]<typename Class>(Class*) {
      allowed_classes.push_back(Class::ice_staticId());
      if (class_name == nullptr || *class_name != Class::ice_staticId().c_str()) return false;
      auto instance = std::make_shared<Class>();
      this->read_record(from, *instance, path, {"class"});
      to = std::move(instance);
      return true;
    });
    if (!is_known) {
      refuse(member_path(path, "class"), fmt::format("expected one of {}", fmt::join(allowed_classes, ", ")));
    }
  }

  result<void> outcome_;
};

bool member_equals(const json::value& document, std::string_view name, const json::value& expected) {
  const auto* value = document.is_object() ? document.get_object().if_contains(name) : nullptr;
  return value != nullptr && *value == expected;
}

}  // namespace

std::string to_text(const registry_data& data) {
  json::value document =
      json_writer::write_record(data, json::object{{"format", format_name}, {"version", text_format_version}});
  std::string text = write_document(document);
  if (utf8_prefix_length(text) == text.size()) return text;
  // Ice for C++ accepts any bytes in a string, so the data can contain invalid UTF-8. `from_text` accepts such a
  // document only if "rawBytes" is true.
  document.get_object()["rawBytes"] = true;
  return write_document(document);
}

result<registry_data> from_text(std::string_view text) {
  const auto document = parse_document(text);
  if (!document) return fail(document.error());
  if (!member_equals(*document, "format", format_name)) {
    return fail(errc::invalid_argument, R"(the file is not a muster export, which must have "format": "{}")",
                format_name);
  }
  if (!member_equals(*document, "version", text_format_version)) {
    return fail(
        errc::incompatible,
        ".version: this program reads only version {} of the format; upgrade Muster if a later release wrote the file",
        text_format_version);
  }
  if (const auto valid_bytes = utf8_prefix_length(text);
      valid_bytes != text.size() && !member_equals(*document, "rawBytes", /*expected=*/true)) {
    return fail(errc::invalid_argument, "line {} is not in UTF-8; save the file as UTF-8",
                line_number_at(text, valid_bytes));
  }
  registry_data out;
  json_reader reader;
  reader.read_record(*document, out, "", {"format", "version", "rawBytes"});
  if (!reader.outcome()) return fail(reader.outcome().error());
  return out;
}

}  // namespace muster::grid::catalog::transfer
