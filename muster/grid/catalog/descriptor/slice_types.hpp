#pragma once

/// Forward declarations of IceGrid's descriptors. Their definitions are in `<IceGrid/Admin.h>`, which is large. Headers
/// that need only the names include this file instead.
// NOLINTBEGIN(readability-identifier-naming): the names come from IceGrid
namespace IceGrid {
struct ApplicationDescriptor;
struct ApplicationInfo;
struct ApplicationUpdateDescriptor;
struct NodeDescriptor;
struct ReplicaGroupDescriptor;
struct ServerInstanceDescriptor;
struct TemplateDescriptor;
class ServerDescriptor;
}  // namespace IceGrid
// NOLINTEND(readability-identifier-naming)
