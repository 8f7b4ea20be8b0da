#pragma once

#include <set>
#include <string>
#include <string_view>

#include <IceGrid/Descriptor.h>

namespace muster::grid::catalog::descriptor::xml {

/// Points to the descriptors that the enclosing XML elements fill. For example, `node` is null outside a `<node>`.
///
/// An element belongs to the nearest ancestor that accepts it: a `<property>` inside an `<adapter>` is a property of
/// the server. IceGrid reads files this way, and existing files rely on it.
struct scope {
  IceGrid::ApplicationDescriptor* application{};
  IceGrid::ReplicaGroupDescriptor* replica_group{};
  IceGrid::TemplateDescriptor* server_template{};
  IceGrid::TemplateDescriptor* service_template{};
  std::set<std::string>* parameter_names{};  ///< the template's parameters so far, to detect duplicates
  IceGrid::NodeDescriptor* node{};
  IceGrid::ServerInstanceDescriptor* server_instance{};
  IceGrid::ServiceInstanceDescriptor* service_instance{};
  IceGrid::ServerDescriptor* server{};
  IceGrid::IceBoxDescriptor* icebox{};  ///< the server, if it is an IceBox
  IceGrid::ServiceDescriptor* service{};
  IceGrid::CommunicatorDescriptor* communicator{};  ///< the enclosing service, or else the enclosing server
  /// The communicator's properties that come from attributes, such as the `endpoints` of an `<adapter>`.
  IceGrid::PropertyDescriptorSeq* implied_properties{};
  IceGrid::AdapterDescriptor* adapter{};
  IceGrid::DbEnvDescriptor* database{};
  IceGrid::DistributionDescriptor* distribution{};
  IceGrid::PropertySetDescriptor* property_set{};
  std::string* description{};  ///< receives the text of a `<description>` element
  std::string* text{};         ///< receives the content of a text element such as `<option>`
  std::string_view node_name{};
  /// The name of the enclosing element, for messages. `<target>` and `<include>` elements do not count.
  std::string_view parent{};

  [[nodiscard]] IceGrid::TemplateDescriptor* enclosing_template() const {
    return server_template ? server_template : service_template;
  }
};

}  // namespace muster::grid::catalog::descriptor::xml
