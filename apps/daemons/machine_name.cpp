#include "apps/daemons/machine_name.hpp"

#include <fcntl.h>

#include <tuple>

#include "muster/base/codec.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/database_reader.hpp"
#include "muster/os/file.hpp"

namespace muster::apps {
namespace {

/// The content of the file `name`. The directory's identity reveals a copy of its files, and the machine's id reveals a
/// clone of a whole disk.
bytes machine_name_record(const std::filesystem::path& node_data, const std::string& name) {
  const os::file_descriptor folder{::open((node_data / "muster").c_str(), O_PATH | O_CLOEXEC)};
  byte_writer out;
  out.string(name);
  out.blob(os::file_identity(folder.get()));
  out.blob(os::read_file("/etc/machine-id", /*bytes_max=*/64).value_or(bytes{}));
  return std::move(out).take();
}

}  // namespace

remembered_name recall_machine_name(const std::filesystem::path& node_data, const std::filesystem::path& database) {
  if (const auto file = grid::node::processes::state_file{node_data / "muster/name"}.read()) {
    const std::string name{byte_reader{file->content}.string()};
    return {name, /*is_copy=*/file->content != machine_name_record(node_data, name)};
  }
  // A database without a node beside it may be a backup of any replica.
  std::error_code ignored;
  if (database.empty() || !std::filesystem::exists(node_data / "muster/grid", ignored)) return {};
  const auto reader = grid::replication::database_reader::open(database);
  const auto state = reader ? reader->find_meta(grid::replication::database_format::state_key) : std::nullopt;
  const auto meta = grid::replication::decode_meta(state.value_or(byte_view{}));
  return meta && meta->appointed ? remembered_name{meta->appointed->name, reader->is_copy()} : remembered_name{};
}

result<chosen_name> choose_machine_name(const std::string& own, bool is_explicit, const remembered_name& remembered) {
  const auto& former = remembered.name;
  if (former.empty() || former == own) return chosen_name{own};
  if (is_explicit) {
    return chosen_name{own, fmt::format("this agent was named '{}', and is now named '{}', so it does not run the "
                                        "programs that are deployed to its former name",
                                        former, own)};
  }
  if (remembered.is_copy) {
    return fail(errc::conflict,
                "the data directory is a copy of that of '{0}'; start once with --name {0} if this machine replaces "
                "'{0}', or empty the directory if this is an additional machine",
                former);
  }
  return chosen_name{former, fmt::format("this agent keeps the name '{0}' from its data directory, although its host "
                                         "name is '{1}'; confirm that with --name {0}, or empty the directory if this "
                                         "machine is a clone",
                                         former, own)};
}

void store_machine_name(const std::filesystem::path& node_data, const std::string& name) {
  const grid::node::processes::state_file file{node_data / "muster/name"};
  const auto record = machine_name_record(node_data, name);
  // Ignore a failure, because a full or failing disk is reported elsewhere, and must not stop the programs.
  if (const auto stored = file.read(); !stored || stored->content != record) std::ignore = file.save(record);
}

}  // namespace muster::apps
