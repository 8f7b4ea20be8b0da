#include "muster/grid/catalog/descriptor/templates.hpp"

#include <set>
#include <string_view>
#include <utility>

#include "muster/grid/catalog/descriptor/values.hpp"

namespace muster::grid::catalog::descriptor {

namespace {

template <typename Body>
void check_definitions(const descriptor_scope& application, std::string_view kind,
                       const IceGrid::TemplateDescriptorDict& templates) {
  for (const auto& [name, definition] : templates) {
    const descriptor_scope scope{application, kind, name};
    if (name.empty()) scope.refuse_value("id", "empty string");
    if (dynamic_cast<const Body*>(definition.descriptor.get()) == nullptr) {
      scope.refuse(
          "its body is missing or of another kind; a server template needs a server, and a service template a service");
    }
    std::set<std::string_view> parameter_names;
    for (const auto& parameter : definition.parameters) {
      if (!parameter_names.insert(parameter).second) {
        scope.refuse(fmt::format("duplicate parameters named {}", quote_value(parameter)));
      }
    }
  }
}

/// Expands the parameters of an instance. Their values and defaults may use the variables of the enclosing scope, but
/// not the other parameters of this instance.
[[nodiscard]] variables::values expand_parameters(const descriptor_scope& scope,
                                                  const IceGrid::TemplateDescriptor& definition,
                                                  const IceGrid::StringStringDict& arguments) {
  variables::values parameters;
  for (const auto& name : definition.parameters) {
    // Stop if the expanded application has reached its size limit.
    if (!scope.spend(name.size())) break;
    const descriptor_scope parameter_scope{scope, "parameter", name};
    if (is_predefined(name)) parameter_scope.refuse("reserved variable name");
    const auto& source = arguments.contains(name) ? arguments : definition.parameterDefaults;
    if (const auto value = source.find(name); value != source.end()) {
      parameters.emplace(name, parameter_scope.text(value->second, "value"));
    } else {
      parameter_scope.refuse("it has no value and no default");
    }
  }
  for (const auto& [name, value] : arguments) {
    if (!scope.spend(name.size())) break;
    if (!parameters.contains(name)) scope.refuse(fmt::format("unknown parameter {}", quote_value(name)));
  }
  return parameters;
}

template <typename Body, typename Instance>
[[nodiscard]] const Body* bind_instance(descriptor_scope& scope, std::string_view kind,
                                        const IceGrid::TemplateDescriptorDict& templates, const Instance& instance) {
  if (!scope.spend(instance._cpp_template.size())) return nullptr;
  const auto found = templates.find(instance._cpp_template);
  if (found == templates.end()) {
    scope.refuse(fmt::format("unknown {} template {}", kind, quote_value(instance._cpp_template)));
    return nullptr;
  }
  scope.visible_variables().set_parameters(expand_parameters(scope, found->second, instance.parameterValues));
  return dynamic_cast<const Body*>(found->second.descriptor.get());
}

}  // namespace

void check_templates(const descriptor_scope& application) {
  const auto& definitions = application.application();
  check_definitions<IceGrid::ServerDescriptor>(application, "server template", definitions.serverTemplates);
  check_definitions<IceGrid::ServiceDescriptor>(application, "service template", definitions.serviceTemplates);
}

const IceGrid::ServerDescriptor* bind_template(descriptor_scope& scope,
                                               const IceGrid::ServerInstanceDescriptor& instance) {
  return bind_instance<IceGrid::ServerDescriptor>(scope, "server", scope.application().serverTemplates, instance);
}

const IceGrid::ServiceDescriptor* bind_template(descriptor_scope& scope,
                                                const IceGrid::ServiceInstanceDescriptor& instance) {
  return bind_instance<IceGrid::ServiceDescriptor>(scope, "service", scope.application().serviceTemplates, instance);
}

}  // namespace muster::grid::catalog::descriptor
