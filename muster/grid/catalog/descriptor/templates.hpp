#pragma once

#include "muster/grid/catalog/descriptor/scope.hpp"

namespace muster::grid::catalog::descriptor {

/// Checks the id and the parameters of every template, even an unused one. Also checks that the body of a server
/// template is a server, and likewise for services. The body's content is checked when an instance is expanded.
void check_templates(const descriptor_scope& application);

/// These functions find an instance's template and set the template's parameters in `scope`, which must be the
/// instance's scope. They return the template's body, or null if there is no valid template.
[[nodiscard]] const IceGrid::ServerDescriptor* bind_template(descriptor_scope& scope,
                                                             const IceGrid::ServerInstanceDescriptor& instance);
[[nodiscard]] const IceGrid::ServiceDescriptor* bind_template(descriptor_scope& scope,
                                                              const IceGrid::ServiceInstanceDescriptor& instance);

}  // namespace muster::grid::catalog::descriptor
