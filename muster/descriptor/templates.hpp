#pragma once

#include "muster/descriptor/scope.hpp"

namespace muster::descriptor {

/// Checks every template, used or not: its id, its parameters, and that its body is of the right kind (a server or a
/// service). The content of the body is checked later, for each instance.
void check_templates(const descriptor_scope& application);

/// These functions find an instance's template and set its parameters in `scope`, which must be the scope of that
/// instance. They return the template's body, or null if there is no valid template.
[[nodiscard]] const IceGrid::ServerDescriptor* bind_template(descriptor_scope& scope,
                                                             const IceGrid::ServerInstanceDescriptor& instance);
[[nodiscard]] const IceGrid::ServiceDescriptor* bind_template(descriptor_scope& scope,
                                                              const IceGrid::ServiceInstanceDescriptor& instance);

}  // namespace muster::descriptor
