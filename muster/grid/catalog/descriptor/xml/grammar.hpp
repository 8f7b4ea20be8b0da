#pragma once

#include "muster/grid/catalog/descriptor/xml/element_reader.hpp"
#include "muster/grid/catalog/descriptor/xml/scope.hpp"

namespace muster::grid::catalog::descriptor::xml {

/// Checks that the element is known and allowed in this scope, and calls its function in `rules`.
void read_element(element_reader& reader, const scope& context);

/// A rule adds one element, with its content, to the descriptors that `context` points to. A rule may assume that the
/// element is allowed in this scope. The rule updates its own copy of `context` for the element's children.
namespace rules {

// Defined in application_rules.cpp.
void application(element_reader& reader, scope context);
void node(element_reader& reader, scope context);
void variable(element_reader& reader, scope context);
void description(element_reader& reader, scope context);
void replica_group(element_reader& reader, scope context);
void load_balancing(element_reader& reader, scope context);
void template_definition(element_reader& reader, scope context);
void parameter(element_reader& reader, scope context);
void distribution(element_reader& reader, scope context);
void directory(element_reader& reader, scope context);

// Defined in server_rules.cpp.
void server(element_reader& reader, scope context);
void service(element_reader& reader, scope context);
void server_instance(element_reader& reader, scope context);
void service_instance(element_reader& reader, scope context);
void option(element_reader& reader, scope context);
void environment(element_reader& reader, scope context);

// Defined in communicator_rules.cpp.
void adapter(element_reader& reader, scope context);
void object(element_reader& reader, scope context);
void log(element_reader& reader, scope context);
void property(element_reader& reader, scope context);
void property_set(element_reader& reader, scope context);
void database(element_reader& reader, scope context);
void database_property(element_reader& reader, scope context);

}  // namespace rules
}  // namespace muster::grid::catalog::descriptor::xml
