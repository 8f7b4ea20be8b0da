#include <functional>

#include "apps/commands/backup/commands.hpp"
#include "apps/commands/backup/download.hpp"
#include "apps/common/print_result.hpp"
#include "apps/subcommands.hpp"
#include "muster/grid/front_end/api/json_text.hpp"
#include "muster/grid/replication/store/backup_folder.hpp"

namespace muster::apps::backup {

result<int> save(const operate::command_line& line, const operate::api_client& registry) {
  using operate::field;
  download data{registry};
  const auto of_master = data.begin(/*may_be_stale=*/false);
  const auto about = of_master ? of_master : data.begin(/*may_be_stale=*/true);
  if (!about) return fail(of_master.error());
  const auto replica = field(*about, "replica");
  if (!of_master && !option_of(line, "stale")) {
    data.end(/*is_saved=*/false);
    return fail(errc::unavailable,
                "no master is reachable to confirm the data ({}), so the backup could be stale; use --stale to back up "
                "replica '{}' anyway",
                of_master.error().message, replica);
  }
  const grid::replication::backup_heading heading{bytes_from_base64(field(*about, "meta")), field(*about, "instance"),
                                                  bytes_from_base64(field(*about, "revocations")),
                                                  about->at("bytes_max").to_number<std::uint64_t>()};
  const auto size = grid::replication::write_backup(line.name, heading, std::bind_front(&download::read, &data));
  data.end(/*is_saved=*/size.has_value());
  if (!size) return fail(size.error());
  if (!of_master) {
    print_warning(line.program, "no master has confirmed the data in this backup, so it may lack changes");
  }
  if (field(*about, "isolated") == "true") {
    print_warning(
        line.program,
        printable(fmt::format(
            "master '{}' reaches none of its slaves; if one of them was promoted, this backup lacks its changes",
            replica)));
  }
  print_result(line.writes_json,
               {{"folder", grid::front_end::api::to_json_text(line.name)},
                {"bytes", *size},
                {"replica", replica},
                {"last_change", about->at("last_change")},
                {"stale", !of_master}},
               printable(fmt::format("{} bytes in {}, from '{}' up to change {}", *size, line.name, replica,
                                     field(*about, "last_change"))) +
                   '\n');
  return 0;
}

}  // namespace muster::apps::backup
