#include "muster/grid/catalog/descriptor/xml/element_reader.hpp"

#include <algorithm>

#include <fmt/ranges.h>

namespace muster::grid::catalog::descriptor::xml {
namespace {

/// Whether this is a namespace or schema attribute. XML editors add such attributes, so they are accepted and ignored.
bool is_schema_attribute(std::string_view attribute) {
  return attribute == "xmlns" || attribute.starts_with("xmlns:") || attribute.starts_with("xsi:");
}

}  // namespace

bool element_reader::was_asked_for(std::string_view attribute) const {
  return std::find(asked_attributes_.begin(), asked_attributes_.end(), attribute) != asked_attributes_.end();
}

const std::string* element_reader::find(std::string_view attribute) {
  if (!was_asked_for(attribute)) asked_attributes_.push_back(attribute);
  for (const auto& [key, value] : element_.attributes) {
    if (key == attribute) return &value;
  }
  return nullptr;
}

std::string element_reader::required(const char* attribute) {
  const std::string* value = find(attribute);
  if (!value) {
    refuse("<{}> needs the attribute '{}'", name(), attribute);
    return {};
  }
  if (value->empty()) refuse("the attribute '{}' of <{}> must not be empty", attribute, name());
  return *value;
}

std::string element_reader::optional(const char* attribute, std::string_view fallback) {
  const std::string* value = find(attribute);
  return value ? *value : std::string{fallback};
}

bool element_reader::boolean(const char* attribute, bool fallback) {
  const std::string* value = find(attribute);
  if (!value) return fallback;
  if (*value != "true" && *value != "false") {
    refuse("the attribute '{}' of <{}> is '{}'; it must be true or false", attribute, name(), excerpt(*value));
  }
  return *value == "true";
}

std::map<std::string, std::string> element_reader::other_attributes() {
  takes_any_attribute_ = true;
  std::map<std::string, std::string> others;
  for (const auto& [key, value] : element_.attributes) {
    if (!was_asked_for(key)) others.emplace(key, value);
  }
  return others;
}

void element_reader::check_attributes() {
  if (takes_any_attribute_) return;
  for (const auto& [key, value] : element_.attributes) {
    if (was_asked_for(key) || is_schema_attribute(key)) continue;
    if (asked_attributes_.empty()) return refuse("<{}> takes no attribute here, but has '{}'", name(), excerpt(key));
    return refuse("<{}> takes no attribute '{}' here; allowed: {}", name(), excerpt(key),
                  fmt::join(asked_attributes_, ", "));
  }
}

void element_reader::read_children(scope context) {
  check_attributes();
  context.parent = name();
  traversal_.visit_children(element_, context);
}

std::string element_reader::read_text(scope context) {
  std::string text;
  context.text = &text;
  read_children(context);
  return text;
}

}  // namespace muster::grid::catalog::descriptor::xml
