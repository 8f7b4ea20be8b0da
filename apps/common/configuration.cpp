#include "apps/common/configuration.hpp"

#include <filesystem>
#include <map>

#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/daemon/settings/ice_38_properties.hpp"
#include "muster/grid/daemon/settings/process_properties.hpp"
#include "muster/grid/daemon/settings/stock_properties.hpp"
#include "muster/grid/daemon/settings/value_reader.hpp"
#include "muster/grid/daemon/text_file.hpp"
#include "muster/grid/ice/plugins/plugin_libraries.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/ice/base/properties.hpp"

namespace muster::apps {
namespace {

constexpr std::size_t configuration_bytes_max = std::size_t{16} << 20U;

/// In-memory copies of the configuration files that are pipes. A pipe can be read only once, but each configuration
/// file is read twice: by Ice, and by `property_sources`.
struct copied_pipes {
  std::vector<os::file_descriptor> copies;
  std::map<std::string, std::string> pipe_by_copy;

  /// Replaces each pipe in `list`, the value of Ice.Config, with the path of its copy.
  result<void> replace_in(std::string& list) {
    std::size_t previous_end = 0;  // search from here, because an earlier file name may contain a later one
    for (const std::string& file : ice::configuration_files({{"Ice.Config", list}})) {
      const auto offset = list.find(file, previous_end);
      if (offset == std::string::npos) continue;
      previous_end = offset + file.size();
      if (std::error_code ignored; !std::filesystem::is_fifo(file, ignored)) continue;
      auto copy = grid::daemon::read_text_file(file, configuration_bytes_max).and_then(grid::daemon::file_in_memory);
      if (!copy) return fail(copy.error().code, "Ice.Config: {}", copy.error().message);
      const std::string path = fmt::format("/proc/self/fd/{}", copy->get());
      list.replace(offset, file.size(), path);
      previous_end = offset + path.size();
      pipe_by_copy[path] = file;
      copies.push_back(*std::move(copy));
    }
    return {};
  }
};

result<configuration> load_configuration(property_arguments arguments) {
  copied_pipes pipes;
  for (auto& argument : arguments) {
    if (argument.first != "Ice.Config") continue;
    if (const auto replaced = pipes.replace_in(argument.second); !replaced) return fail(replaced.error());
  }
  auto properties = ice::load_properties(arguments);
  if (!properties) return fail(properties.error());
  configuration out{*std::move(properties)};
  for (const std::string& file : ice::configuration_files(out.properties)) {
    std::error_code ignored;
    if (std::filesystem::is_directory(file, ignored)) {
      return fail(errc::invalid_argument,
                  "Ice.Config: '{}' is a directory; give one or more files, separated by commas", file);
    }
    if (!std::filesystem::is_regular_file(file, ignored)) continue;
    const auto text = grid::daemon::read_text_file(file, configuration_bytes_max);
    if (!text) return fail(text.error().code, "Ice.Config: {}", text.error().message);
    out.sources.add_file(pipes.pipe_by_copy.contains(file) ? pipes.pipe_by_copy[file] : file, *text);
  }
  for (const auto& [name, value] : arguments) out.sources.add_argument(name);
  out.warnings = out.sources.warnings();
  grid::daemon::replace_crypt_plugin(out.properties, out.warnings);
  return out;
}

/// Whether a master without IceGrid.InstanceName uses the instance name `Foo` when Ice.Default.Locator is
/// `Foo/Locator`. IceGrid's master never does. Muster's master does in four cases, where clients may rely on `Foo`:
/// - Despite its name, the replica starts as a slave, because of Muster.Registry.FirstRole.
/// - The database is about to be copied from another replica, perhaps because it is damaged.
/// - The database records an instance name other than the default, as a promoted slave's does.
/// - The database has data but records no instance name, because an earlier version of Muster wrote it.
result<bool> takes_instance_name_from_locator(const config::property_map& properties,
                                              const grid::daemon::start_options& start) {
  if (start.initialise_from_replica || config::value_of(properties, "Muster.Registry.FirstRole") == "slave") {
    return true;
  }
  const std::filesystem::path path = config::value_of(properties, "IceGrid.Registry.LMDB.Path");
  // Resolve a relative path against / if the daemon will change to that directory before it opens the database.
  const auto database = grid::replication::measure_database(start.changes_directory ? "/" / path : path);
  if (!database && database.error().code == errc::not_found) return false;
  if (!database && database.error().code == errc::corrupt) return true;
  if (!database) return fail(database.error());
  if (database->instance_name.empty()) return !database->state.empty();
  return database->instance_name != grid::daemon::default_instance_name;
}

result<void> choose_instance_name(configuration& loaded, const grid::daemon::start_options& start) {
  const auto suggested_name = grid::daemon::name_suggested_by_locator(loaded.properties);
  if (!suggested_name) return {};
  const auto takes_name = takes_instance_name_from_locator(loaded.properties, start);
  if (!takes_name) return fail(takes_name.error());
  grid::daemon::set_instance_name(loaded.properties,
                                  *takes_name ? *suggested_name : std::string{grid::daemon::default_instance_name});
  if (*takes_name) return {};
  loaded.warnings.push_back(fmt::format(
      "Ice.Default.Locator names the instance {}, but this master serves {}, because IceGrid.InstanceName is not set",
      *suggested_name, grid::daemon::default_instance_name));
  return {};
}

/// Warns of properties that Ice does not know. Skips the properties that begin with `IceGrid.`. The code that reads the
/// daemon's settings checks those.
void warn_of_unknown_ice_properties(configuration& loaded) {
  for (const auto& [name, value] : loaded.properties) {
    if (name.starts_with("IceGrid.") || !ice::is_unknown_to_ice(name)) continue;
    loaded.warnings.push_back(
        name + (grid::daemon::is_property_of_ice_38(name)
                    ? " has no effect, because it is a property of Ice 3.8 that Muster cannot translate to Ice 3.7"
                    : " is not a property of Ice; check its spelling"));
  }
}

/// Warns if the file in ICE_CONFIG overrides one of the agent's defaults. `overridden` holds the defaults that another
/// source has set. Call it only if the command line names no configuration file.
void warn_of_overrides_by_environment(const property_arguments& arguments, const config::property_map& overridden,
                                      const configuration& loaded) {
  for (const auto& [name, value] : overridden) {
    if (has_argument(arguments, name) || loaded.properties.at(name) == value) continue;
    print_warning("muster agent",
                  loaded.explain(fmt::format("{} from the environment variable ICE_CONFIG overrides the agent's own "
                                             "'{}'; unset ICE_CONFIG if that file is for another program",
                                             name, value)));
  }
}

/// Translates Ice 3.8 properties to their Ice 3.7 equivalents. Only command-line properties cause warnings, because a
/// tool may share its files with other programs.
void translate_for_tool(const property_arguments& arguments, config::property_map& properties) {
  std::vector<std::string> warnings;
  const auto ignored = grid::daemon::translate_ice_38(properties, warnings);
  for (const auto& [name, value] : arguments) {
    if (ignored.contains(name)) {
      warn_of_unused(name, "because its value is not a whole number, or because an Ice 3.7 property overrides it");
    } else if (properties.contains(name) && ice::is_unknown_to_ice(name)) {
      warn_of_unused(name, grid::daemon::is_property_of_ice_38(name) ? "in Ice 3.7" : "in Ice; check its spelling");
    }
  }
  // Remove the remaining properties of Ice 3.8, because Ice 3.7 would warn of each one.
  std::erase_if(properties, [](const auto& one) {
    return grid::daemon::is_property_of_ice_38(one.first) && ice::is_unknown_to_ice(one.first);
  });
}

}  // namespace

result<configuration> load_daemon_configuration(const property_arguments& arguments, grid::daemon::daemon_kind kind,
                                                const grid::daemon::start_options& start,
                                                const property_defaults& defaults) {
  auto loaded = load_configuration(arguments);
  if (!loaded) return loaded;
  auto added = defaults ? defaults(loaded->properties) : config::property_map{};
  if (!added) return fail(added.error().code, "{}", loaded->explain(added.error().message));
  loaded->properties.merge(*added);
  if (!has_argument(arguments, "Ice.Config")) warn_of_overrides_by_environment(arguments, *added, *loaded);
  grid::daemon::translate_ice_38(loaded->properties, loaded->warnings);
  warn_of_unknown_ice_properties(*loaded);
  grid::daemon::warn_of_unused_properties(loaded->properties, loaded->warnings);
  auto checked = grid::daemon::check_process_properties(loaded->properties, start, loaded->warnings);
  const bool has_registry = kind == grid::daemon::daemon_kind::registry ||
                            grid::daemon::value_reader{loaded->properties}.boolean("IceGrid.Node.CollocateRegistry");
  if (checked && has_registry) checked = choose_instance_name(*loaded, start);
  if (!checked) return fail(checked.error().code, "{}", loaded->explain(checked.error().message));
  return loaded;
}

result<config::property_map> load_tool_properties(std::string_view program, const property_arguments& arguments) {
  auto loaded = load_configuration(arguments);
  if (!loaded) return fail(loaded.error());
  for (const auto& warning : loaded->sources.warnings()) print_warning(program, warning);
  translate_for_tool(arguments, loaded->properties);
  // Drop registry plug-ins. The file may be a registry's configuration, and those plug-ins cannot run in a tool.
  return grid::ice::without_registry_plugins(std::move(loaded->properties));
}

}  // namespace muster::apps
