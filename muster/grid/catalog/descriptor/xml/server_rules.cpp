// Reads servers, services, and instances of their templates.

#include <memory>

#include "muster/grid/catalog/descriptor/xml/grammar.hpp"

namespace muster::grid::catalog::descriptor::xml::rules {
namespace {

void read_communicator(element_reader& reader, scope context, IceGrid::CommunicatorDescriptor& communicator) {
  IceGrid::PropertyDescriptorSeq implied;
  context.communicator = &communicator;
  context.implied_properties = &implied;
  context.description = &communicator.description;
  reader.read_children(context);
  // Some attributes define properties, such as the `endpoints` of an <adapter>. These properties come first, so that a
  // <property> element overrides them.
  auto& properties = communicator.propertySet.properties;
  properties.insert(properties.begin(), implied.begin(), implied.end());
}

void read_server_attributes(element_reader& reader, IceGrid::ServerDescriptor& out) {
  out.id = reader.required("id");
  out.exe = reader.required("exe");
  out.pwd = reader.optional("pwd");
  out.user = reader.optional("user");
  out.activation = reader.optional("activation", "manual");
  out.activationTimeout = reader.optional("activation-timeout");
  out.deactivationTimeout = reader.optional("deactivation-timeout");
  out.allocatable = reader.boolean("allocatable", /*fallback=*/false);
  out.applicationDistrib = reader.boolean("application-distrib", /*fallback=*/true);
  out.iceVersion = reader.optional("ice-version");
}

}  // namespace

void server(element_reader& reader, scope context) {
  const auto icebox = reader.name() == "icebox" ? std::make_shared<IceGrid::IceBoxDescriptor>() : nullptr;
  const auto new_server = icebox ? icebox : std::make_shared<IceGrid::ServerDescriptor>();
  read_server_attributes(reader, *new_server);
  context.server = new_server.get();
  context.icebox = icebox.get();
  read_communicator(reader, context, *new_server);
  if (context.node) {
    reader.current_traversal().record_position(
        reader.start(), {application_part::kind::server, context.node, context.node->servers.size()});
    context.node->servers.push_back(new_server);
  } else {
    context.server_template->descriptor = new_server;
  }
}

void service(element_reader& reader, scope context) {
  const auto new_service = std::make_shared<IceGrid::ServiceDescriptor>();
  new_service->name = reader.required("name");
  new_service->entry = reader.required("entry");
  context.service = new_service.get();
  read_communicator(reader, context, *new_service);
  if (context.icebox) {
    context.icebox->services.emplace_back().descriptor = new_service;
  } else {
    context.service_template->descriptor = new_service;
  }
}

void server_instance(element_reader& reader, scope context) {
  reader.current_traversal().record_position(
      reader.start(), {application_part::kind::server_instance, context.node, context.node->serverInstances.size()});
  context.server_instance = &context.node->serverInstances.emplace_back();
  context.server_instance->_cpp_template = reader.required("template");
  context.server_instance->parameterValues = reader.other_attributes();
  reader.read_children(context);
}

void service_instance(element_reader& reader, scope context) {
  context.service_instance = &context.icebox->services.emplace_back();
  context.service_instance->_cpp_template = reader.required("template");
  context.service_instance->parameterValues = reader.other_attributes();
  reader.read_children(context);
}

void option(element_reader& reader, scope context) { context.server->options.push_back(reader.read_text(context)); }

void environment(element_reader& reader, scope context) { context.server->envs.push_back(reader.read_text(context)); }

}  // namespace muster::grid::catalog::descriptor::xml::rules
