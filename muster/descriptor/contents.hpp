#pragma once

#include <memory>
#include <string>
#include <vector>

#include <Ice/Identity.h>

#include "muster/base/bytes.hpp"
#include "muster/descriptor/slice_types.hpp"

namespace muster::descriptor {

/// A well-known object that an application defines. Its adapter or group is not part of this entry.
struct object_entry {
  Ice::Identity id;
  std::string type;
  std::string proxy_options;  ///< the object's, or else those of its adapter or group
};

enum class load_balancing { random, round_robin, ordered, adaptive };

struct replica_group_entry {
  std::string id;
  load_balancing policy{load_balancing::random};
  int n_replicas{1};        ///< the number of members in the answer to a locate request; 0 = all
  std::string load_sample;  ///< "1", "5" or "15", for the adaptive policy
  std::string proxy_options;
  std::string filter;
  std::string description;
  std::vector<object_entry> objects;
};

struct server_entry {
  std::string id;
  std::string node;
  /// Templates, property sets and variables are expanded, but for escapes and the facts of the node's machine: plan.hpp
  /// expands those. Never null; must not be changed.
  std::shared_ptr<IceGrid::ServerDescriptor> server;
  std::string application{};
  std::string load_factor{};               ///< of its node in this application: a number, or empty for the default
  std::string problem{};                   ///< why it cannot run; see `contents::problems`
  std::shared_ptr<const bytes> encoded{};  ///< `server` as bytes, for comparisons
  bool is_from_template{false};

  /// Equal entries give equal plans. Costs one comparison of bytes; the load factor does not count.
  friend bool operator==(const server_entry& left, const server_entry& right);
};

struct adapter_entry {
  std::string id;
  std::string server;
  std::string node;
  std::string replica_group;  ///< empty = none
  int priority{0};            ///< lower comes first in an ordered group
  std::vector<object_entry> objects;
  std::vector<object_entry> allocatables;  ///< cannot be located, but their identities are taken
  bool is_from_template{false};            ///< its server or its service is
};

/// The entries that an application adds to the registry, with templates and variables expanded (docs/descriptors.md).
struct contents {
  std::vector<replica_group_entry> replica_groups;
  std::vector<server_entry> servers;
  std::vector<adapter_entry> adapters;
  std::vector<std::string> nodes;
  /// Sentences about parts that are accepted, but have no effect or need care.
  std::vector<std::string> warnings;
  /// Sentences about invalid parts. A master refuses such an application, but an earlier version may have stored it.
  std::vector<std::string> problems;
};

/// Expands and validates an application, in bounded time and memory. An entry without a valid id is left out;
/// duplicates are kept. Only the first 20 problems and warnings are listed.
[[nodiscard]] contents contents_of(const IceGrid::ApplicationDescriptor& application);

}  // namespace muster::descriptor
