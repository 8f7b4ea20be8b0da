// The content that servers and services have in common: adapters, objects, properties, logs and databases.

#include <algorithm>
#include <string>

#include <Ice/Initialize.h>
#include <Ice/LocalException.h>

#include "muster/descriptor/xml/bounds.hpp"
#include "muster/descriptor/xml/grammar.hpp"

namespace muster::descriptor::xml::rules {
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
void imply_property(element_reader& reader, const scope& inside, const std::string& value) {
  if (reader.has("property")) inside.implied_properties->push_back({reader.required("property"), value});
}

IceGrid::PropertyDescriptor read_property(element_reader& reader) {
  return {reader.required("name"), reader.optional("value")};
}

void read_reference(element_reader& reader, const scope& inside) {
  inside.property_set->references.push_back(reader.required("refid"));
  if (!inside.property_set->properties.empty()) {
    reader.refuse("a reference to a property set must come before the first <property>");
  }
  reader.read_children(inside);
}

/// Returns the set that a `<properties>` element defines or adds to.
IceGrid::PropertySetDescriptor& destination_set(element_reader& reader, const scope& inside) {
  if (inside.service_instance) return inside.service_instance->propertySet;
  if (inside.server_instance && reader.has("service")) {
    return inside.server_instance->servicePropertySets[reader.required("service")];
  }
  if (inside.server_instance) return inside.server_instance->propertySet;
  if (inside.communicator) return inside.communicator->propertySet;
  auto& named = inside.node ? inside.node->propertySets : inside.application->propertySets;
  const std::string id = reader.required("id");
  if (named.contains(id)) reader.refuse("the property set '{}' is already defined", excerpt(id));
  return named[id];
}

}  // namespace

void adapter(element_reader& reader, scope inside) {
  auto& added = inside.communicator->adapters.emplace_back();
  added.name = reader.required("name");
  const std::string owner = inside.service ? "${server}.${service}." : "${server}.";
  added.id = reader.has("id") ? reader.required("id") : owner + added.name;
  added.replicaGroupId = reader.optional("replica-group");
  added.priority = reader.optional("priority");
  added.registerProcess = reader.boolean("register-process", false);
  added.serverLifetime = reader.boolean("server-lifetime", true);
  inside.implied_properties->push_back({added.name + ".Endpoints", reader.optional("endpoints", "default")});
  if (reader.has("proxy-options")) {
    inside.implied_properties->push_back({added.name + ".ProxyOptions", reader.optional("proxy-options")});
  }
  inside.adapter = &added;
  inside.description = &added.description;
  reader.read_children(inside);
}

void object(element_reader& reader, scope inside) {
  const std::string identity = reader.required("identity");
  IceGrid::ObjectDescriptor added{parse_identity(reader, identity), reader.optional("type"),
                                  reader.optional("proxy-options")};
  const bool is_allocatable = reader.name() == "allocatable";
  if (inside.replica_group && !is_allocatable) {
    inside.replica_group->objects.push_back(std::move(added));
  } else {
    (is_allocatable ? inside.adapter->allocatables : inside.adapter->objects).push_back(std::move(added));
    imply_property(reader, inside, identity);
  }
  reader.read_children(inside);
}

void log(element_reader& reader, scope inside) {
  imply_property(reader, inside, inside.communicator->logs.emplace_back(reader.required("path")));
  reader.read_children(inside);
}

void property(element_reader& reader, scope inside) {
  auto& set = inside.property_set ? *inside.property_set : inside.communicator->propertySet;
  set.properties.push_back(read_property(reader));
  reader.read_children(inside);
}

void property_set(element_reader& reader, scope inside) {
  if (inside.property_set) return read_reference(reader, inside);
  auto& whole = destination_set(reader, inside);
  // `read_reference` refuses a reference that follows a property. That rule applies within one element only, so collect
  // this element's content in a separate set.
  IceGrid::PropertySetDescriptor part;
  inside.property_set = &part;
  reader.read_children(inside);
  whole.references.insert(whole.references.end(), part.references.begin(), part.references.end());
  whole.properties.insert(whole.properties.end(), part.properties.begin(), part.properties.end());
}

void database(element_reader& reader, scope inside) {
  const std::string name = reader.required("name");
  auto& all = inside.communicator->dbEnvs;
  // A second <dbenv> with the same name adds to the first, and moves it to the end of the list.
  if (const auto found = std::ranges::find(all, name, &IceGrid::DbEnvDescriptor::name); found != all.end()) {
    std::rotate(found, found + 1, all.end());
  } else {
    all.emplace_back().name = name;
  }
  if (all.size() > databases_max) {
    return reader.refuse("a server or service may have at most {} <dbenv> elements", databases_max);
  }
  inside.database = &all.back();
  if (inside.database->dbHome.empty()) inside.database->dbHome = reader.optional("home");
  inside.description = &inside.database->description;
  reader.read_children(inside);
}

void database_property(element_reader& reader, scope inside) {
  if (!inside.database->dbHome.empty()) {
    return reader.refuse("<dbproperty> is allowed only in a <dbenv> without the attribute 'home'");
  }
  inside.database->properties.push_back(read_property(reader));
  reader.read_children(inside);
}

}  // namespace muster::descriptor::xml::rules
