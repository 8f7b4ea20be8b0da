#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <variant>

#include <Ice/Identity.h>

#include "muster/base/bytes.hpp"
#include "muster/base/result.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"
#include "muster/grid/catalog/encoded_proxy.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/rollout.hpp"
#include "muster/grid/catalog/rollout_log.hpp"
#include "muster/grid/catalog/tokens.hpp"

namespace muster::grid::catalog {

/// Registers a well-known object under the identity of `proxy`.
struct add_object {
  std::string type;
  encoded_proxy proxy;
};

/// Replaces the proxy of a registered object. Its type remains.
struct update_object {
  encoded_proxy proxy;
};

struct remove_object {
  Ice::Identity id;
};

/// Registers an adapter that no application defines, or replaces its registration. `replica_group` may be empty. If
/// the proxy is null or has no endpoints, the adapter is known but unavailable.
struct set_adapter {
  std::string id;
  std::string replica_group;
  encoded_proxy proxy;
};

/// A server removes the registration of its own adapter.
struct unset_adapter {
  std::string id;
};

/// An administrator removes an adapter. `id` may also name a replica group that no application defines. The group is
/// then removed, and its members remain as adapters without a group.
struct remove_adapter {
  std::string id;
};

/// The user who changed an application, and the time by the master's wall clock, in milliseconds since 1970. Both are
/// part of the change, so that every replica stores the same values.
struct edit_stamp {
  std::int64_t time_ms{0};
  std::string user;

  friend bool operator==(const edit_stamp&, const edit_stamp&) = default;
};

struct add_application {
  std::string uuid;
  edit_stamp edit;
  std::shared_ptr<const IceGrid::ApplicationDescriptor> descriptor;
  std::optional<update_strategy> strategy{};
};

/// Replaces the whole descriptor of an application (`Admin::syncApplication`).
struct sync_application {
  edit_stamp edit;
  std::shared_ptr<const IceGrid::ApplicationDescriptor> descriptor;
  /// If true, the application starts to keep a history of its versions. The master always sets this, but the
  /// stored changes of earlier releases may not.
  bool begins_history{false};
  /// The application's new update strategy; if unset, the current one stays. A change that has a strategy is encoded as
  /// if `begins_history` were true.
  std::optional<update_strategy> strategy{};
};

/// Applies differences to the application's current descriptor (`Admin::updateApplication`). The master writes the
/// resulting descriptor to the replication log as a `sync_application`. A log contains an `update_application` only if
/// an earlier version of Muster wrote that log.
struct update_application {
  edit_stamp edit;
  std::shared_ptr<const IceGrid::ApplicationUpdateDescriptor> update;
  bool begins_history{false};  ///< if true, the application starts to keep a history of its versions
};

struct remove_application {
  std::string name;
};

/// Begins or advances an application's rollout. A sync or a removal of the application ends it.
struct set_rollout {
  std::shared_ptr<const catalog::rollout> rollout;
  /// The entry for the rollout log. Null only in a stored change of a release that had no such log.
  std::shared_ptr<const rollout_record> record{};
};

/// Records the progress of a rolling restart, or the interruption of a rollout. No application is changed.
struct record_rollout {
  std::shared_ptr<const rollout_record> record;
};

/// Ends a rollout, and leaves the application as it was before.
struct remove_rollout {
  std::string application;
};

/// A change of the catalog (the registry's data). Its `shared_ptr` members are not null, unless they say so.
using change = std::variant<add_object, update_object, remove_object, set_adapter, unset_adapter, remove_adapter,
                            add_application, sync_application, update_application, remove_application, set_rollout,
                            remove_rollout, change_services, put_token, remove_token, record_rollout>;

/// Encodes a change for the log and for other replicas: a byte for the format's version (1), a byte for the kind, and
/// the members of its struct in order. change_codec.cpp numbers the kinds.
///
/// - A `u64` is little-endian. A string or a sequence of bytes is preceded by its size in LEB128.
/// - A proxy is a sequence of bytes in Ice's encoding 1.1. That of a null proxy is two zero bytes.
/// - An identity is its name and its category, and an `edit_stamp` is a `u64` and a string.
/// - A descriptor, an update, a rollout's row and `change_services` are sequences of bytes.
/// - `begins_history` is not written: it turns the kinds 8 and 9 into 16 and 17.
/// - Kind 18 is kind 11 with a `rollout_record`.
/// - An update strategy turns the kinds 7 and 16 into 20 and 21; see tests/golden/strategies-1.hex.
[[nodiscard]] bytes encode(const change& change);

/// Decodes a change. Fails with `corrupt` for malformed bytes, and with `incompatible` for a version or kind that this
/// program does not know. Any input is safe.
[[nodiscard]] result<change> decode(byte_view input);

/// Describes a change in one line, for logs and for `muster db diverged`.
[[nodiscard]] std::string describe(const change& change);

}  // namespace muster::grid::catalog
