#pragma once

#include "muster/descriptor/scope.hpp"

namespace muster::descriptor {

/// Checks the definitions of all templates, used or not. Their bodies are checked with each instance.
void check_templates(const descriptor_scope& application);

/// These functions find an instance's template and set its parameters in `scope`, which is the instance's own. They
/// return the template's body, or null if there is no valid template.
[[nodiscard]] const IceGrid::ServerDescriptor* bind_template(descriptor_scope& scope,
                                                             const IceGrid::ServerInstanceDescriptor& instance);
[[nodiscard]] const IceGrid::ServiceDescriptor* bind_template(descriptor_scope& scope,
                                                              const IceGrid::ServiceInstanceDescriptor& instance);

}  // namespace muster::descriptor
