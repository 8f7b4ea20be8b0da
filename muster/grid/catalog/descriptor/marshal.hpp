#pragma once

#include <memory>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::grid::catalog::descriptor {

/// Encodes descriptors in Muster's own format, because Ice's streams cannot read a class without a communicator. The
/// format is a version byte, followed by the members in the order of their Slice definition. A class instance is
/// written as a tag byte for its class (0 for null), followed by its members. Equal descriptors give equal bytes.
/// If a program derives its own class from an IceGrid class, an instance is written as the IceGrid base class.
///
/// The version is 1, and the definitions are in IceGrid/Descriptor.ice and IceGrid/Admin.ice. Inherited members come
/// first. A boolean is one byte, and a number is 8 bytes (little-endian, two's complement). A size is LEB128. A string
/// or a sequence is a size and the elements. A dictionary is a size and the pairs, sorted by key. The tags are:
///
///     1 CommunicatorDescriptor, 2 ServerDescriptor, 3 IceBoxDescriptor, 4 ServiceDescriptor
///     5 LoadBalancingPolicy, and its subclasses 6 Random, 7 Ordered, 8 RoundRobin, 9 Adaptive
///     10 BoxedString, 11 BoxedDistributionDescriptor
[[nodiscard]] bytes encode(const IceGrid::ApplicationDescriptor& application);
[[nodiscard]] bytes encode(const IceGrid::ApplicationInfo& application);
[[nodiscard]] bytes encode(const IceGrid::ApplicationUpdateDescriptor& update);
[[nodiscard]] bytes encode(const std::shared_ptr<IceGrid::ServerDescriptor>& server);
[[nodiscard]] bytes encode(const IceGrid::ReplicaGroupDescriptor& group);
[[nodiscard]] bytes encode(const IceGrid::TemplateDescriptor& definition);

/// These functions fail with `corrupt` for malformed bytes, and with `incompatible` for another format version. They
/// may be given untrusted input.
[[nodiscard]] result<IceGrid::ApplicationDescriptor> decode_application(byte_view input);
[[nodiscard]] result<IceGrid::ApplicationInfo> decode_application_info(byte_view input);
[[nodiscard]] result<IceGrid::ApplicationUpdateDescriptor> decode_application_update(byte_view input);

}  // namespace muster::grid::catalog::descriptor
