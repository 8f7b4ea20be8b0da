// Servers, services, and instances of their templates.

#include <memory>

#include "muster/descriptor/xml/grammar.hpp"

namespace muster::descriptor::xml::rules {
namespace {

void read_communicator(element_reader& reader, scope inside, IceGrid::CommunicatorDescriptor& communicator) {
  IceGrid::PropertyDescriptorSeq implied;
  inside.communicator = &communicator;
  inside.implied_properties = &implied;
  inside.description = &communicator.description;
  reader.read_children(inside);
  // Some elements imply properties, such as the endpoints of an <adapter>. These properties come first, so that a
  // <property> overrides them.
  auto& properties = communicator.propertySet.properties;
  properties.insert(properties.begin(), implied.begin(), implied.end());
}

void read_server_attributes(element_reader& reader, IceGrid::ServerDescriptor& to) {
  to.id = reader.required("id");
  to.exe = reader.required("exe");
  to.pwd = reader.optional("pwd");
  to.user = reader.optional("user");
  to.activation = reader.optional("activation", "manual");
  to.activationTimeout = reader.optional("activation-timeout");
  to.deactivationTimeout = reader.optional("deactivation-timeout");
  to.allocatable = reader.boolean("allocatable", false);
  to.applicationDistrib = reader.boolean("application-distrib", true);
  to.iceVersion = reader.optional("ice-version");
}

}  // namespace

void server(element_reader& reader, scope inside) {
  const auto icebox = reader.name() == "icebox" ? std::make_shared<IceGrid::IceBoxDescriptor>() : nullptr;
  const auto added = icebox ? icebox : std::make_shared<IceGrid::ServerDescriptor>();
  read_server_attributes(reader, *added);
  inside.server = added.get();
  inside.icebox = icebox.get();
  read_communicator(reader, inside, *added);
  if (inside.node) {
    reader.walk().record_position(reader.start(),
                                  {application_part::kind::server, inside.node, inside.node->servers.size()});
    inside.node->servers.push_back(added);
  } else {
    inside.server_template->descriptor = added;
  }
}

void service(element_reader& reader, scope inside) {
  const auto added = std::make_shared<IceGrid::ServiceDescriptor>();
  added->name = reader.required("name");
  added->entry = reader.required("entry");
  inside.service = added.get();
  read_communicator(reader, inside, *added);
  if (inside.icebox) {
    inside.icebox->services.emplace_back().descriptor = added;
  } else {
    inside.service_template->descriptor = added;
  }
}

void server_instance(element_reader& reader, scope inside) {
  reader.walk().record_position(
      reader.start(), {application_part::kind::server_instance, inside.node, inside.node->serverInstances.size()});
  inside.server_instance = &inside.node->serverInstances.emplace_back();
  inside.server_instance->_cpp_template = reader.required("template");
  inside.server_instance->parameterValues = reader.other_attributes();
  reader.read_children(inside);
}

void service_instance(element_reader& reader, scope inside) {
  inside.service_instance = &inside.icebox->services.emplace_back();
  inside.service_instance->_cpp_template = reader.required("template");
  inside.service_instance->parameterValues = reader.other_attributes();
  reader.read_children(inside);
}

void option(element_reader& reader, scope inside) { inside.server->options.push_back(reader.read_text(inside)); }

void environment(element_reader& reader, scope inside) { inside.server->envs.push_back(reader.read_text(inside)); }

}  // namespace muster::descriptor::xml::rules
