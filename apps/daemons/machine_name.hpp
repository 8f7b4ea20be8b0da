#pragma once

#include <filesystem>
#include <string>

#include "muster/base/result.hpp"

/// An agent's data directory remembers the agent's name, because programs are deployed to that name, and a container
/// gets a new host name whenever it is created again. `node_data` is always the agent's IceGrid.Node.Data.
namespace muster::apps {

struct remembered_name {
  std::string name{};   ///< empty if the directory remembers none
  bool is_copy{false};  ///< the directory was copied, or is on another machine, since the name was stored
};

struct chosen_name {
  std::string name;
  std::string warning{};
};

/// Reads the name of the last start. Releases up to 0.9.0 stored it only with a replica's role, so that role in
/// `database` is the fallback. Pass an empty `database` if the replica does not have the machine's name.
[[nodiscard]] remembered_name recall_machine_name(const std::filesystem::path& node_data,
                                                  const std::filesystem::path& database);

/// Chooses between `own`, which is the host name unless `is_explicit`, and the remembered name. Fails if a copy would
/// take the name of its original without being told to.
[[nodiscard]] result<chosen_name> choose_machine_name(const std::string& own, bool is_explicit,
                                                      const remembered_name& remembered);

/// Call it once the directory is locked.
void store_machine_name(const std::filesystem::path& node_data, const std::string& name);

}  // namespace muster::apps
