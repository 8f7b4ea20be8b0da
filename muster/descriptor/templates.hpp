#pragma once

#include "muster/descriptor/scope.hpp"

namespace muster::descriptor {

/// Checks the id, the parameters and the kind of body of every template, used or not. The content of a body is checked
/// later, for each instance of the template.
void check_templates(const descriptor_scope& application);

/// These functions find an instance's template and set its parameters in `scope`, which must be the scope of that
/// instance. They return the template's body, or null if there is no valid template.
[[nodiscard]] const IceGrid::ServerDescriptor* bind_template(descriptor_scope& scope,
                                                             const IceGrid::ServerInstanceDescriptor& instance);
[[nodiscard]] const IceGrid::ServiceDescriptor* bind_template(descriptor_scope& scope,
                                                              const IceGrid::ServiceInstanceDescriptor& instance);

}  // namespace muster::descriptor
