#pragma once

#include <memory>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::descriptor {

/// Encodes descriptors in Muster's own format, because Ice's streams cannot read a class without a communicator. The
/// format is a version byte, followed by the members in the order of their Slice definition. A class instance is
/// written as a tag byte for its class (0 for null), followed by its members. Equal descriptors give equal bytes.
/// If a program derives its own class from an IceGrid class, an instance is written as the IceGrid base class.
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

}  // namespace muster::descriptor
