#pragma once

#include <memory>
#include <string>
#include <vector>

#include <Ice/Identity.h>

#include "muster/base/bytes.hpp"
#include "muster/grid/catalog/descriptor/slice_types.hpp"

namespace muster::grid::catalog::descriptor {

/// A well-known object that an application defines. An `adapter_entry` or a `replica_group_entry` lists it.
struct object_entry {
  Ice::Identity id;
  std::string type;
  std::string proxy_options;  ///< the object's own options, or else those of its adapter or group
};

enum class load_balancing { random, round_robin, ordered, adaptive };

struct replica_group_entry {
  std::string id;
  load_balancing policy{load_balancing::random};
  int n_replicas{1};        ///< the number of members in the answer to a locate request; 0 = all
  std::string load_sample;  ///< for the adaptive policy: the load average over "1", "5" or "15" minutes
  std::string proxy_options;
  std::string filter;
  std::string description;
  std::vector<object_entry> objects;
};

struct server_entry {
  std::string id;
  std::string node;
  /// The descriptor with templates, property sets and variables expanded. `${node.*}`, `${session.id}` and the escape
  /// `$$` are still in it; `resolved_descriptor` (plan.hpp) replaces them. Never null, and must not be changed.
  std::shared_ptr<IceGrid::ServerDescriptor> server;
  std::string application{};
  /// The load factor of the server's node: a number, or empty for the default.
  std::string load_factor{};
  std::string problem{};                   ///< the first problem that stops the server from running, or empty
  std::shared_ptr<const bytes> encoded{};  ///< `server` as bytes, for comparisons
  bool is_from_template{false};

  /// Equal entries describe the same server with the same configuration. The descriptors are compared through
  /// `encoded`. The load factor is ignored.
  friend bool operator==(const server_entry& left, const server_entry& right);
};

struct adapter_entry {
  std::string id;
  std::string server;
  std::string node;
  std::string replica_group;  ///< empty if the adapter is in no replica group
  int priority{0};            ///< an ordered replica group returns lower numbers first
  std::vector<object_entry> objects;
  /// Objects that sessions can allocate. Locate requests do not find them, but their identities must be unique too.
  std::vector<object_entry> allocatables;
  bool is_from_template{false};  ///< the adapter's server or IceBox service comes from a template
};

/// The entries that an application adds to the registry, with templates and variables expanded
/// (docs/reference/ice.md#application-descriptors).
struct contents {
  std::vector<replica_group_entry> replica_groups;
  std::vector<server_entry> servers;
  std::vector<adapter_entry> adapters;
  std::vector<std::string> nodes;
  /// Messages about parts that are accepted, but have no effect or need the user's attention.
  std::vector<std::string> warnings;
  /// Messages about invalid parts. The master registry refuses to deploy an application that has problems. A stored
  /// application can still have some, if an earlier version of Muster accepted it.
  std::vector<std::string> problems;
};

/// Expands and validates an application, in bounded time and memory. An entry is left out if its id is empty or
/// cannot be expanded; duplicates are kept. Only the first 20 problems and the first 20 warnings are listed.
[[nodiscard]] contents expand_application(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::grid::catalog::descriptor
