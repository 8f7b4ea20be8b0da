// Reads the elements that servers and services share: adapters, objects, properties, logs and databases.

#include <algorithm>
#include <string>

#include <Ice/Initialize.h>
#include <Ice/LocalException.h>

#include "muster/grid/catalog/descriptor/xml/bounds.hpp"
#include "muster/grid/catalog/descriptor/xml/grammar.hpp"

namespace muster::grid::catalog::descriptor::xml::rules {
namespace {

Ice::Identity parse_identity(element_reader& reader, const std::string& text) {
  try {
    return Ice::stringToIdentity(text);
  } catch (const Ice::IdentityParseException&) {
    reader.refuse(R"('{}' is not an identity; write name or category/name, with \/ and \\ for / and \ inside them)",
                  excerpt(text));
    return {};
  }
}

/// If the element has the attribute `property="NAME"`, sets the property NAME to `value`.
void apply_property_attribute(element_reader& reader, const scope& context, const std::string& value) {
  if (reader.has("property")) context.implied_properties->push_back({reader.required("property"), value});
}

IceGrid::PropertyDescriptor read_property(element_reader& reader) {
  return {reader.required("name"), reader.optional("value")};
}

void read_reference(element_reader& reader, const scope& context) {
  context.property_set->references.push_back(reader.required("refid"));
  if (!context.property_set->properties.empty()) {
    reader.refuse("a reference to a property set must come before the first <property>");
  }
  reader.read_children(context);
}

/// Returns the set that a `<properties>` element defines or adds to.
IceGrid::PropertySetDescriptor& destination_set(element_reader& reader, const scope& context) {
  if (context.service_instance) return context.service_instance->propertySet;
  if (context.server_instance && reader.has("service")) {
    return context.server_instance->servicePropertySets[reader.required("service")];
  }
  if (context.server_instance) return context.server_instance->propertySet;
  if (context.communicator) return context.communicator->propertySet;
  auto& named_sets = context.node ? context.node->propertySets : context.application->propertySets;
  const std::string id = reader.required("id");
  if (named_sets.contains(id)) reader.refuse("the property set '{}' is already defined", excerpt(id));
  return named_sets[id];
}

}  // namespace

void adapter(element_reader& reader, scope context) {
  auto& new_adapter = context.communicator->adapters.emplace_back();
  new_adapter.name = reader.required("name");
  const std::string id_prefix = context.service ? "${server}.${service}." : "${server}.";
  new_adapter.id = reader.has("id") ? reader.required("id") : id_prefix + new_adapter.name;
  new_adapter.replicaGroupId = reader.optional("replica-group");
  new_adapter.priority = reader.optional("priority");
  new_adapter.registerProcess = reader.boolean("register-process", /*fallback=*/false);
  new_adapter.serverLifetime = reader.boolean("server-lifetime", /*fallback=*/true);
  context.implied_properties->push_back({new_adapter.name + ".Endpoints", reader.optional("endpoints", "default")});
  if (reader.has("proxy-options")) {
    context.implied_properties->push_back({new_adapter.name + ".ProxyOptions", reader.optional("proxy-options")});
  }
  context.adapter = &new_adapter;
  context.description = &new_adapter.description;
  reader.read_children(context);
}

void object(element_reader& reader, scope context) {
  const std::string identity = reader.required("identity");
  IceGrid::ObjectDescriptor new_object{parse_identity(reader, identity), reader.optional("type"),
                                       reader.optional("proxy-options")};
  const bool is_allocatable = reader.name() == "allocatable";
  if (context.replica_group && !is_allocatable) {
    context.replica_group->objects.push_back(std::move(new_object));
  } else {
    (is_allocatable ? context.adapter->allocatables : context.adapter->objects).push_back(std::move(new_object));
    apply_property_attribute(reader, context, identity);
  }
  reader.read_children(context);
}

void log(element_reader& reader, scope context) {
  apply_property_attribute(reader, context, context.communicator->logs.emplace_back(reader.required("path")));
  reader.read_children(context);
}

void property(element_reader& reader, scope context) {
  auto& set = context.property_set ? *context.property_set : context.communicator->propertySet;
  set.properties.push_back(read_property(reader));
  reader.read_children(context);
}

void property_set(element_reader& reader, scope context) {
  if (context.property_set) return read_reference(reader, context);
  auto& destination = destination_set(reader, context);
  // Collect this element's content in a separate set. A reference to another set must precede all properties of its own
  // element, and the check for that must not see the properties that earlier elements added to `destination`.
  IceGrid::PropertySetDescriptor element_set;
  context.property_set = &element_set;
  reader.read_children(context);
  destination.references.append_range(element_set.references);
  destination.properties.append_range(element_set.properties);
}

void database(element_reader& reader, scope context) {
  const std::string name = reader.required("name");
  auto& databases = context.communicator->dbEnvs;
  // A second <dbenv> with the same name adds to the first, and moves it to the end of the list.
  if (const auto found = std::ranges::find(databases, name, &IceGrid::DbEnvDescriptor::name);
      found != databases.end()) {
    std::rotate(found, found + 1, databases.end());
  } else {
    databases.emplace_back().name = name;
  }
  if (databases.size() > databases_max) {
    return reader.refuse("a server or service may have at most {} <dbenv> elements", databases_max);
  }
  context.database = &databases.back();
  if (context.database->dbHome.empty()) context.database->dbHome = reader.optional("home");
  context.description = &context.database->description;
  reader.read_children(context);
}

void database_property(element_reader& reader, scope context) {
  if (!context.database->dbHome.empty()) {
    return reader.refuse("<dbproperty> is allowed only in a <dbenv> without the attribute 'home'");
  }
  context.database->properties.push_back(read_property(reader));
  reader.read_children(context);
}

}  // namespace muster::grid::catalog::descriptor::xml::rules
