#pragma once

#include <set>
#include <string>
#include <string_view>

#include <IceGrid/Descriptor.h>

namespace muster::descriptor::xml {

/// The descriptors that the enclosing elements are building; null where there is no such element.
///
/// An element belongs to the nearest enclosing element that can take it, which need not be its parent. IceGrid reads
/// files this way, and existing files rely on it: a `<property>` inside an `<adapter>` is a property of the server.
struct scope {
  IceGrid::ApplicationDescriptor* application{};
  IceGrid::ReplicaGroupDescriptor* replica_group{};
  IceGrid::TemplateDescriptor* server_template{};
  IceGrid::TemplateDescriptor* service_template{};
  std::set<std::string>* parameters{};  ///< the template's parameter names, to find duplicates quickly
  IceGrid::NodeDescriptor* node{};
  IceGrid::ServerInstanceDescriptor* server_instance{};
  IceGrid::ServiceInstanceDescriptor* service_instance{};
  IceGrid::ServerDescriptor* server{};
  IceGrid::IceBoxDescriptor* icebox{};  ///< the server, if it is an IceBox
  IceGrid::ServiceDescriptor* service{};
  IceGrid::CommunicatorDescriptor* communicator{};  ///< the service, or else the server
  /// The communicator's properties that come from attributes, such as `endpoints`.
  IceGrid::PropertyDescriptorSeq* implied_properties{};
  IceGrid::AdapterDescriptor* adapter{};
  IceGrid::DbEnvDescriptor* database{};
  IceGrid::DistributionDescriptor* distribution{};
  IceGrid::PropertySetDescriptor* property_set{};
  std::string* description{};  ///< where a `<description>` goes: the nearest element that can have one
  std::string* text{};         ///< where character data goes, inside an element whose content is text
  std::string_view node_name{};
  /// The name of the enclosing element, for messages. `<target>` and `<include>` elements do not count.
  std::string_view parent{};

  [[nodiscard]] IceGrid::TemplateDescriptor* any_template() const {
    return server_template ? server_template : service_template;
  }
};

}  // namespace muster::descriptor::xml
