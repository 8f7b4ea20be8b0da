#include <filesystem>

#include <Ice/Initialize.h>
#include <fmt/ranges.h>

#include "apps/commands/db/migration_preflight.hpp"
#include "apps/commands/registry_login.hpp"
#include "apps/common/print_result.hpp"
#include "apps/common/unused_options.hpp"
#include "apps/subcommands.hpp"
#include "muster/base/control_characters.hpp"
#include "muster/config/endpoint_text.hpp"
#include "muster/grid/catalog/transfer/text_format.hpp"
#include "muster/grid/daemon/settings/stock_properties.hpp"
#include "muster/grid/front_end/api/application_json.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/ice/admin/data_transfer.hpp"
#include "muster/grid/registry/replica/database_content.hpp"
#include "muster/grid/registry/replica/import_commit.hpp"
#include "muster/grid/replication/store/database_tools.hpp"
#include "muster/grid/replication/store/lmdb_store.hpp"
#include "muster/grid/replication/store/reader_process.hpp"
#include "muster/ice/base/client_communicator.hpp"
#include "muster/os/entropy.hpp"

namespace muster::apps {
namespace {

constexpr std::size_t import_bytes_max = std::size_t{1} << 30U;
constexpr std::string_view import_program = "muster db import";

/// Creates a communicator that converts proxies to and from text. It gets none of the user's properties, because
/// defaults such as Ice.Default.Host would change proxies.
result<Ice::CommunicatorHolder> communicator_for_proxies() {
  auto communicator = ice::make_client_communicator({{"Ice.Plugin.IceSSL", "1"}}, /*locator=*/"");
  if (!communicator) return fail(communicator.error());
  return Ice::CommunicatorHolder{*std::move(communicator)};
}

std::size_t count_dynamic_objects(const grid::catalog::state& state) {
  std::size_t count = 0;
  for (const auto& object : state.objects()) count += object.is_deployed() ? 0U : 1U;
  return count;
}

boost::json::object state_counts_json(const grid::catalog::state& state) {
  return {{"applications", state.applications().size()},
          {"objects", count_dynamic_objects(state)},
          {"adapters", state.adapters().size()},
          {"instances", state.services().instances.size()}};
}

std::string state_counts_text(const grid::catalog::state& state) {
  const auto instances = state.services().instances.size();
  return fmt::format("applications: {}, objects: {}, adapters: {}{}", state.applications().size(),
                     count_dynamic_objects(state), state.adapters().size(),
                     instances == 0 ? "" : fmt::format(", instances of services: {}", instances));
}

bytes exported_text(const Ice::CommunicatorPtr& communicator, const grid::catalog::state& state) {
  const std::string text = grid::catalog::transfer::to_text(
      grid::catalog::transfer::to_registry_data(state, grid::ice::make_proxy_text_codec(communicator)));
  return {text.begin(), text.end()};
}

result<void> export_data(const export_database& command) {
  // Get a process id that no other reader of the database has. This may fork, so do it before any thread starts.
  if (auto ready = grid::replication::become_reader(command.database); !ready) return ready;
  grid::registry::database_content stored;
  if (auto loaded = grid::replication::visit_database(command.database, stored); !loaded) return loaded;
  const auto state = stored.take_state();
  if (!state) return fail(state.error());
  const auto holder = communicator_for_proxies();
  if (!holder) return fail(holder.error());
  for (const auto& application : state->applications()) {
    if (application.strategy && *application.strategy != grid::catalog::update_strategy{}) {
      print_warning("muster db export",
                    fmt::format("application '{}' is exported without its update strategy", application.id()));
    }
    if (!application.rollout) continue;
    print_warning(
        "muster db export",
        fmt::format("application '{}' is exported as it was before its unfinished rollout", application.id()));
  }
  if (command.is_for_icegriddb && !state->services().instances.empty()) {
    print_warning("muster db export",
                  "the registered services are left out of the export, because IceGrid's format cannot store them");
  }
  const bytes content =
      (command.is_for_icegriddb ? grid::ice::write_icegriddb_file : exported_text)(holder->communicator(), *state);
  if (command.file == "-") {
    if (command.writes_json) warn_of_unused("--json", "on an export to standard output");
    fmt::print("{}", std::string{content.begin(), content.end()});
    return {};
  }
  std::error_code ignored;
  const std::filesystem::path file = command.file;
  const auto status = std::filesystem::symlink_status(file, ignored);
  if (std::filesystem::exists(status) && (!std::filesystem::is_regular_file(status) || file.extension() == ".mdb")) {
    return fail(errc::invalid_argument,
                "'{}' will not be overwritten; give a regular file that is not a database, or - for standard output",
                command.file);
  }
  if (auto saved = os::save_file(file, content); !saved) return saved;
  print_result(command.writes_json,
               {{"file", grid::front_end::api::to_json_text(command.file)}, {"counts", state_counts_json(*state)}},
               fmt::format("exported to {} ({})\n", command.file, state_counts_text(*state)));
  return {};
}

/// Reads the data to import from a file or a running registry. For a running registry, it also fills `preflight`.
result<grid::catalog::transfer::registry_data> read_source(const import_database& command,
                                                           const Ice::CommunicatorPtr& communicator,
                                                           std::optional<migration_preflight>& preflight) {
  if (command.is_from_registry) {
    if (const auto locator = config::parse_proxy(command.source); !locator) {
      return fail(errc::invalid_argument,
                  "--from-icegrid '{}': {}; expected the registry's locator, <instance>/Locator:tcp -h HOST -p PORT",
                  command.source, locator.error().message);
    }
    auto properties = command.properties;
    if (has_argument(properties, "Ice.Default.Locator")) warn_of_unused("--Ice.Default.Locator", "with --from-icegrid");
    properties.emplace_back("Ice.Default.Locator", command.source);
    registry_login login{std::move(properties), grid::ice::admin_client::purpose::for_reading};
    const auto client = login.client();
    if (!client) return fail(client.error());
    const auto proxies = grid::ice::make_proxy_text_codec(communicator);
    auto data = grid::ice::read_registry(**client, proxies);
    auto taken = data ? migration_preflight::take(**client, *data, proxies, command.stock_files) : fail(data.error());
    if (!taken) return fail(taken.error());
    for (const auto& warning : taken->warnings) print_warning(import_program, warning);
    preflight = *std::move(taken);
    return data;
  }
  if (std::error_code ignored; std::filesystem::is_directory(command.source, ignored)) {
    return fail(errc::invalid_argument,
                "'{}' is a directory; give a file written by 'muster db export' or 'icegriddb --export'",
                command.source);
  }
  const auto content = os::read_file(command.source == "-" ? "/dev/stdin" : command.source, import_bytes_max);
  if (!content) return fail(content.error());
  auto data = grid::ice::is_icegriddb_file(*content)
                  ? grid::ice::read_icegriddb_file(communicator, *content)
                  : grid::catalog::transfer::from_text(std::string{content->begin(), content->end()});
  if (!data) return fail(data.error().code, "{}: {}", command.source, data.error().message);
  return data;
}

void warn_of_imported_tokens(const grid::catalog::state& state) {
  std::vector<std::string> names;
  for (const auto& token : grid::catalog::list_of(state.tokens())) names.push_back(token.name);
  if (names.empty()) return;
  print_warning(
      import_program,
      printable(fmt::format("these imported tokens are valid, even if you have removed them since the export: {}",
                            fmt::join(names, ", "))));
}

/// Returns true after writing the import, and false if the database already has the same data. A database that is not
/// empty keeps its tokens, and `imported` then has those.
result<bool> store_import(const import_database& command, const grid::replication::data_directory& directory,
                          grid::catalog::transfer::validated_data& imported, const Ice::CommunicatorPtr& communicator) {
  grid::replication::lmdb_store::options options;
  if (!std::filesystem::exists(directory.database_file())) options.instance_name = grid::daemon::default_instance_name;
  const auto store = grid::replication::lmdb_store::open(directory, std::move(options));
  if (!store) return fail(store.error());
  grid::registry::database_content stored;
  if (auto loaded = (*store)->load(stored); !loaded) return fail(loaded.error());
  if (stored.decoded_meta().lost) {
    return fail(
        errc::conflict,
        "the database in '{}' was corrupt, and is waiting for another replica's data; import into a new directory",
        command.database);
  }
  if (stored.decoded_meta().last_role == grid::replication::role::slave) {
    return fail(errc::conflict,
                "'{}' is the database of a slave; import into the master's database, and the slaves will copy it",
                command.database);
  }
  const auto existing = stored.take_state();
  if (!existing) return fail(existing.error());
  const bool is_empty = *existing == grid::catalog::state{};
  if (!is_empty) {
    if (auto kept = grid::catalog::transfer::keep_tokens(*existing, imported); !kept) return fail(kept.error());
    if (exported_text(communicator, *existing) == exported_text(communicator, imported.state)) return false;
    if (!command.replaces) {
      return fail(errc::already_exists, "'{}' already has different data ({}); use --replace to overwrite it",
                  command.database, state_counts_text(*existing));
    }
  }
  auto random = os::seeded_prng();
  if (auto committed = (*store)->commit(grid::registry::import_commit(stored.decoded_meta(), imported, random));
      !committed) {
    return fail(committed.error());
  }
  if (is_empty) warn_of_imported_tokens(imported.state);
  return true;
}

result<void> import_data(const import_database& command) {
  const auto holder = communicator_for_proxies();
  if (!holder) return fail(holder.error());
  std::optional<migration_preflight> preflight;
  auto data = read_source(command, holder->communicator(), preflight);
  if (!data) return fail(data.error());
  auto imported =
      grid::catalog::transfer::validate(*std::move(data), grid::ice::make_proxy_text_codec(holder->communicator()));
  if (!imported) return fail(imported.error());
  if (!imported->skipped.empty() && !command.skips_invalid) {
    for (const auto& message : imported->skipped) print_error(import_program, error{errc::invalid_argument, message});
    return fail(errc::invalid_argument,
                "nothing was imported; correct the entries listed above, or give --skip-invalid");
  }

  const auto owner = grid::replication::owner_for(command.database);
  const auto directory = grid::replication::data_directory::acquire(command.database);
  if (!directory) {
    const error& cause = directory.error();
    return fail(cause.code, "{}{}", cause.message,
                cause.code == errc::locked ? "; stop the master before you import" : "");
  }
  const bool is_new = !std::filesystem::exists(directory->database_file());
  auto stored = store_import(command, *directory, *imported, holder->communicator());
  if (stored && !preflight) migration_preflight::remove(command.database);
  if (const auto saved = stored && preflight ? preflight->save(command.database) : result<void>{}; !saved) {
    stored = fail(saved.error());
  }
  if (is_new) grid::replication::set_owner(owner, command.database);
  // The import may have created lock files, even in an existing database. Give them the owner of the database file.
  grid::replication::set_owner_of_files(grid::replication::owner_for(directory->database_file()), command.database);
  if (!stored) return fail(stored.error());
  const bool has_changed = *stored;

  for (const auto& application : imported->state.applications()) {
    for (const auto& warning : application.owned->warnings) print_warning(import_program, warning);
  }
  auto text = fmt::format("{} {} ({})\n", has_changed ? "imported into" : "the same data is already in",
                          command.database, state_counts_text(imported->state));
  for (const auto& message : imported->skipped) text += fmt::format("left out: {}\n", message);
  text += fmt::format("left out of every import: the registry's own objects, sessions{}\n",
                      preflight ? " and allocations" : ", allocations, and which servers are disabled");
  print_result(command.writes_json,
               {{"database", grid::front_end::api::to_json_text(command.database)},
                {"outcome", has_changed ? "imported" : "unchanged"},
                {"counts", state_counts_json(imported->state)},
                {"skipped", grid::front_end::api::texts_json(imported->skipped)}},
               text);
  return {};
}

}  // namespace

int run(const export_database& command) {
  set_json_errors(command.writes_json && command.file != "-");  // JSON errors on stdout would look like the export
  const auto outcome = export_data(command);
  if (!outcome) print_error("muster db export", outcome.error());
  return outcome ? 0 : 1;
}

int run(const import_database& command) {
  const auto outcome = import_data(command);
  if (!outcome) print_error(import_program, outcome.error());
  return outcome ? 0 : 1;
}

}  // namespace muster::apps
