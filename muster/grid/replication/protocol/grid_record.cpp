#include "muster/grid/replication/protocol/grid_record.hpp"

#include <algorithm>
#include <charconv>

namespace muster::grid::replication {
namespace {

constexpr std::string_view record_heading = "muster-grid 1\n";

bool parse_field(std::string_view text, std::uint64_t& out) {
  const auto [end, failure] = std::from_chars(text.begin(), text.end(), out);
  return failure == std::errc{} && end == text.end();
}

bool parse_field(std::string_view text, serial& out) {
  std::uint64_t number = 0;
  const bool is_valid = parse_field(text, number);
  out = serial{number};
  return is_valid;
}

bool parse_field(std::string_view text, uuid& out) {
  out = uuid::parse(text).value_or(uuid{});
  return !out.is_none();
}

bool parse_field(std::string_view text, std::string& out) {
  out = text;
  return !out.empty();
}

/// Parses a field followed by a space and a UUID. The first field may contain spaces.
bool parse_fields(std::string_view text, auto& first, uuid& id) {
  const auto space = text.rfind(' ');
  return space != std::string_view::npos && parse_field(text.substr(0, space), first) &&
         parse_field(text.substr(space + 1), id);
}

bool parse_record_line(std::string_view line, grid_record& out) {
  const auto key = line.substr(0, line.find(' '));
  const auto rest = line.substr(std::min(key.size() + 1, line.size()));
  if (key == "database") return parse_field(rest, out.database);
  if (key == "term") return parse_fields(rest, out.term.number, out.term.id);
  if (key == "renewal") return parse_field(rest, out.renewal);
  if (key == "acknowledged") return parse_field(rest, out.acknowledged);
  if (key == "holder" || key == "slave") {
    auto& replica = key == "holder" ? out.holder : out.slaves.emplace_back();
    return parse_fields(rest, replica.name, replica.disk);
  }
  if (key == "paused") out.is_paused = true;
  if (key == "founding") out.is_bootstrapping = true;
  if (key == "idle") out.mode = renewal_mode::idle;
  if (key == "challenged") out.mode = renewal_mode::challenged;
  return true;
}

}  // namespace

bool grid_record::lists(const listed_replica& replica) const {
  return holder == replica || std::ranges::count(slaves, replica) != 0;
}

bool grid_record::vouches_for(const self_description& replica) const {
  return lists({replica.name, replica.disk}) && replica.history.last >= acknowledged;
}

std::vector<std::string> grid_record::names() const {
  std::vector<std::string> out{holder.name};
  for (const auto& slave : slaves) out.push_back(slave.name);
  return out;
}

std::string to_text(const grid_record& record) {
  auto out = fmt::format("{}database {}\nterm {} {}\nholder {} {}\n", record_heading, record.database,
                         record.term.number, record.term.id, record.holder.name, record.holder.disk);
  for (const auto& slave : record.slaves) out += fmt::format("slave {} {}\n", slave.name, slave.disk);
  if (record.acknowledged != serial{}) out += fmt::format("acknowledged {}\n", record.acknowledged);
  if (record.is_paused) out += "paused\n";
  if (record.is_bootstrapping) out += "founding\n";
  if (record.mode != renewal_mode::periodic) out += record.mode == renewal_mode::idle ? "idle\n" : "challenged\n";
  return out + fmt::format("renewal {}\n", record.renewal);
}

result<grid_record> parse_grid_record(std::string_view text) {
  grid_record out;
  bool is_valid = text.starts_with(record_heading);
  while (is_valid && !text.empty()) {
    const auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    is_valid = parse_record_line(line, out);
  }
  if (is_valid && !out.database.is_none() && !out.term.is_none() && !out.holder.name.empty()) return out;
  return fail(errc::corrupt,
              "the arbiter's record is not a valid record of a Muster grid; choose another "
              "Muster.Registry.Arbiter.Key, or delete the record if no other program uses it");
}

}  // namespace muster::grid::replication
