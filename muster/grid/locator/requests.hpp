#pragma once

#include <cstdint>
#include <string_view>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/identity.hpp"
#include "muster/grid/locator/ice_encoding.hpp"

namespace muster::grid::locator {

/// The in-parameters of an operation, and the encoding of its reply. String views point into the bytes of the request.
template <typename Params>
struct request {
  encoding version{encoding::v1_1};
  Params params{};
};

struct no_params {};

/// Selects one of a node's load averages. The values match `IceGrid::LoadSample`.
enum class load_sample : std::uint8_t { one_minute = 0, five_minutes = 1, fifteen_minutes = 2 };

struct type_and_sample {
  std::string_view type;
  load_sample sample{load_sample::one_minute};
};

struct adapter_registration {
  std::string_view adapter_id;
  /// Empty if the adapter is in no replica group.
  std::string_view replica_group_id;
  /// The null proxy removes the registration.
  catalog::encoded_proxy proxy;
};

/// These functions read the in-parameters of frequently called Ice operations. `params` is the request's whole
/// encapsulation, including its size field. It may hold any bytes, even malformed ones.
///
/// The error is `corrupt` if the bytes are not the operation's parameters, like Ice's MarshalException. It is
/// `incompatible` for an encoding other than 1.0 and 1.1, like Ice's UnsupportedEncodingException.

[[nodiscard]] result<request<no_params>> read_no_params(byte_view params);

/// Reads the parameters of `Locator::findObjectById` and `Query::findObjectById`.
[[nodiscard]] result<request<catalog::identity_view>> read_identity(byte_view params);

/// Reads the parameters of `Locator::findAdapterById`, `Query::findObjectByType` and `Query::findAllObjectsByType`.
[[nodiscard]] result<request<std::string_view>> read_string(byte_view params);

/// Reads the parameters of `Query::findObjectByTypeOnLeastLoadedNode`.
[[nodiscard]] result<request<type_and_sample>> read_type_and_sample(byte_view params);

/// Reads the parameters of `Query::findAllReplicas`. If the proxy comes in encoding 1.0, it is converted to encoding
/// 1.1.
[[nodiscard]] result<request<catalog::encoded_proxy>> read_proxy(byte_view params);

/// Reads the parameters of `LocatorRegistry::setAdapterDirectProxy`, which has no replica group. It also reads those of
/// `setServerProcessProxy`, in which case `adapter_id` holds the server's id.
[[nodiscard]] result<request<adapter_registration>> read_adapter_registration(byte_view params);

/// Reads the parameters of `LocatorRegistry::setReplicatedAdapterDirectProxy`.
[[nodiscard]] result<request<adapter_registration>> read_replicated_adapter_registration(byte_view params);

}  // namespace muster::grid::locator
