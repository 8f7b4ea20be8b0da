#pragma once

/// Forward declarations of IceGrid's descriptors. Their definitions are in `<IceGrid/Admin.h>`, which is large. Headers
/// that need only the names include this file instead.
namespace IceGrid {  // NOLINT(readability-identifier-naming): the name comes from IceGrid
struct ApplicationDescriptor;
struct ApplicationInfo;
struct ApplicationUpdateDescriptor;
struct NodeDescriptor;
struct ReplicaGroupDescriptor;
struct ServerInstanceDescriptor;
struct TemplateDescriptor;
class ServerDescriptor;
}  // namespace IceGrid
