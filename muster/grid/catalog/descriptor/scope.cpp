#include "muster/grid/catalog/descriptor/scope.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

constexpr std::size_t problem_cost_bytes = 512;  // how much each problem counts against the application's size limit

/// Whether `value` has no variables and is within the size limit, so that substitution can be skipped. This is the
/// common case.
[[nodiscard]] bool is_plain_text(std::string_view value) noexcept {
  return value.size() < text_bytes_max && !value.contains('$');
}

}  // namespace

descriptor_scope::descriptor_scope(const IceGrid::ApplicationDescriptor& application, expansion_state& state)
    : application_{application}, state_{state}, kind_{"application"}, quoted_name_{quote_value(application.name)} {
  variables_.define("application", application.name);
  variables_.define("application.distrib", "${node.data}/distrib/${application}");
  variables_.define("server.distrib", "${node.data}/servers/${server}/distrib");
  variables_.define("server.data", "${node.data}/servers/${server}/data");
  variables_.define("service.data", "${node.data}/servers/${server}/data_${service}");
  define_variables(application.variables);
}

descriptor_scope::descriptor_scope(const descriptor_scope& application, const std::string& name,
                                   const IceGrid::NodeDescriptor& node)
    : descriptor_scope{application, "node", name} {
  variables_.define("node", name);
  define_variables(node.variables);
}

descriptor_scope::descriptor_scope(const descriptor_scope& outer, std::string_view kind, std::string_view name)
    : application_{outer.application_},
      state_{outer.state_},
      outer_{&outer},
      kind_{kind},
      quoted_name_{quote_value(name)},
      variables_{outer.variables_} {}

void descriptor_scope::define_variables(const IceGrid::StringStringDict& definitions) {
  for (const auto& [name, value] : definitions) {
    if (!spend(name.size() + value.size())) return;
    if (name.empty()) refuse("empty variable name");
    if (is_predefined(name)) {
      refuse(fmt::format("invalid variable {}: reserved variable name", quote_value(name)));
    } else {
      variables_.define(name, value);
    }
  }
  const auto checked = variables_.check_nesting(state_.budget);
  // Check the application's size limit first, because `check_nesting` may exceed it without failing. In that case
  // `spend(0)` reports that the application is too large, and returns false.
  if (spend(0) && !checked) refuse(checked.error().message);
}

void descriptor_scope::set_place_name(std::string_view kind, std::string_view name) {
  kind_ = kind;
  quoted_name_ = quote_value(name);
}

std::string descriptor_scope::place() const {
  return fmt::format("{}{} {}: ", outer_ != nullptr ? outer_->place() : "", kind_, quoted_name_);
}

void descriptor_scope::refuse(std::string_view reason) const {
  if (state_.is_over_budget) return;
  state_.budget.spend(problem_cost_bytes);
  if (state_.first_problem.empty()) state_.first_problem = place().append(reason);
  if (state_.problems.size() < diagnostics_max) state_.problems.push_back(place().append(reason));
}

void descriptor_scope::refuse_value(std::string_view attribute, std::string_view reason) const {
  refuse(fmt::format("invalid value for attribute `{}': {}", attribute, reason));
}

void descriptor_scope::warn(std::string_view reason) const {
  if (state_.warnings.size() < diagnostics_max) {
    state_.warnings.push_back(place().append(reason));
  } else if (state_.warnings.size() == diagnostics_max) {
    state_.warnings.push_back(
        fmt::format("application {}: further warnings are left out", quote_value(application_.name)));
  }
}

bool descriptor_scope::spend(std::size_t size) const {
  if (state_.budget.spend(size)) return true;
  if (!state_.is_over_budget) {
    refuse(fmt::format("the application expands to more than {} MiB", application_bytes_max >> 20U));
  }
  state_.is_over_budget = true;
  return false;
}

std::optional<std::string> descriptor_scope::substitute(std::string_view value, std::string_view attribute,
                                                        variables::use usage) const {
  if (state_.is_over_budget) return std::nullopt;
  if (is_plain_text(value)) return spend(value.size()) ? std::optional<std::string>{value} : std::nullopt;
  auto expanded = variables_.substitute(value, state_.budget, usage);
  if (expanded) return std::move(*expanded);
  if (spend(0)) refuse_value(attribute, fmt::format("{}: {}", quote_value(value), expanded.error().message));
  return std::nullopt;
}

std::string descriptor_scope::text(std::string_view value, std::string_view attribute, variables::use usage) const {
  return substitute(value, attribute, usage).value_or("");
}

std::string descriptor_scope::description(std::string_view value) const {
  if (value.contains("${")) return text(value, "description");
  return std::string{spend(value.size()) ? value : std::string_view{}};
}

std::string descriptor_scope::required(std::string_view value, std::string_view attribute, variables::use usage) const {
  auto expanded = substitute(value, attribute, usage);
  if (expanded && expanded->empty()) {
    refuse_value(attribute, value.empty() ? "empty string" : quote_value(value) + " expands to an empty string");
  }
  return std::move(expanded).value_or("");
}

std::string descriptor_scope::integer(std::string_view value, std::string_view attribute) const {
  const auto expanded = text(value, attribute);
  if (expanded.empty()) return {};
  if (const auto number = parse_integer(expanded)) return std::to_string(*number);
  refuse_value(attribute, quote_value(expanded) + " is not a 32-bit integer");
  return {};
}

std::vector<std::string> descriptor_scope::texts(const std::vector<std::string>& values,
                                                 std::string_view attribute) const {
  std::vector<std::string> out;
  out.reserve(values.size());
  for (const auto& value : values) out.push_back(text(value, attribute));
  return out;
}

IceGrid::PropertyDescriptorSeq descriptor_scope::properties(const IceGrid::PropertyDescriptorSeq& definitions) const {
  IceGrid::PropertyDescriptorSeq out;
  out.reserve(definitions.size());
  for (const auto& entry : definitions) {
    if (is_plain_text(entry.name) && is_plain_text(entry.value)) {
      if (spend(entry.name.size()) && spend(entry.value.size())) out.push_back(entry);
      continue;
    }
    const descriptor_scope inner{*this, "property", entry.name};
    out.push_back({inner.text(entry.name, "name"), inner.text(entry.value, "value")});
  }
  return out;
}

void descriptor_scope::define_property_sets(const IceGrid::PropertySetDescriptorDict& sets) {
  for (const auto& [name, set] : sets) {
    const descriptor_scope inner{*this, "property set", name};
    property_sets_[name] = {inner.texts(set.references, "refid"), inner.properties(set.properties)};
  }
  // Check the references of every set, used or not.
  for (const auto& [name, set] : sets) {
    std::vector<std::string_view> referrers;
    IceGrid::PropertyDescriptorSeq unused;
    if (!append_property_set(name, referrers, unused)) return;
  }
}

void descriptor_scope::flatten(const IceGrid::PropertySetDescriptor& set, IceGrid::PropertyDescriptorSeq& out) const {
  for (const auto& reference : set.references) {
    std::vector<std::string_view> referrers;
    // In IceGrid, a reference such as "${x}" finds the set whose id is literally "${x}". To stay compatible, look for
    // such a set first, and expand the reference's variables only if there is none.
    append_property_set(find_property_set(reference) != nullptr ? reference : text(reference, "refid"), referrers, out);
  }
  for (auto& entry : properties(set.properties)) out.push_back(std::move(entry));
}

const IceGrid::PropertySetDescriptor* descriptor_scope::find_property_set(const std::string& name) const {
  if (const auto found = property_sets_.find(name); found != property_sets_.end()) return &found->second;
  return outer_ != nullptr ? outer_->find_property_set(name) : nullptr;
}

bool descriptor_scope::append_property_set(const std::string& name, std::vector<std::string_view>& referrers,
                                           IceGrid::PropertyDescriptorSeq& out) const {
  if (!spend(name.size() + referrers.size() * sizeof(std::string_view))) return false;
  const auto* set = find_property_set(name);
  if (set == nullptr) {
    const auto message_prefix =
        referrers.empty() ? "" : fmt::format("property set {}: ", quote_value(referrers.back()));
    refuse(fmt::format("{}unknown property set {}", message_prefix, quote_value(name)));
    return false;
  }
  if (auto it = std::ranges::find(referrers, name); it != referrers.end()) {
    std::string cycle;
    for (; it != referrers.end(); ++it) cycle += quote_value(*it) + " -> ";
    refuse(fmt::format("property sets refer to themselves: {}{}", cycle, quote_value(name)));
    return false;
  }
  if (referrers.size() == nesting_max) {
    refuse(fmt::format("property set {} nests more than {} sets deep", quote_value(referrers.front()), nesting_max));
    return false;
  }
  referrers.emplace_back(name);
  for (const auto& reference : set->references) {
    if (!append_property_set(reference, referrers, out)) return false;
  }
  referrers.pop_back();
  for (const auto& entry : set->properties) {
    if (!spend(sizeof entry + entry.name.size() + entry.value.size())) return false;
    out.push_back(entry);
  }
  return true;
}

}  // namespace muster::grid::catalog::descriptor
