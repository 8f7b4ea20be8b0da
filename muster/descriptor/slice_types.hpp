#pragma once

/// Forward declarations of IceGrid's descriptors. Their definitions are in `<IceGrid/Admin.h>`, which is too large for
/// headers that only pass pointers.
namespace IceGrid {  // NOLINT(readability-identifier-naming): Slice gives the name
struct ApplicationDescriptor;
struct ApplicationInfo;
struct ApplicationUpdateDescriptor;
struct NodeDescriptor;
struct ReplicaGroupDescriptor;
struct ServerInstanceDescriptor;
struct TemplateDescriptor;
class ServerDescriptor;
}  // namespace IceGrid
