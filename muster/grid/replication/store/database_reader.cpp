#include "muster/grid/replication/store/database_reader.hpp"

#include <algorithm>
#include <cstring>

#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/store/database_format.hpp"
#include "muster/grid/replication/store/sealed_value.hpp"

namespace muster::grid::replication {
namespace {

using page_record = lmdb::page_reader::record;

/// Whether `tables` includes four that Ice's own ("stock") icegridregistry 3.7 always creates.
bool has_stock_tables(const std::map<std::string, lmdb::tree>& tables) {
  return std::ranges::all_of(std::initializer_list<const char*>{"adapters", "applications", "objects", "serials"},
                             [&tables](const char* name) { return tables.contains(name); });
}

std::uint64_t format_in(byte_view stored) {
  // Trust the checksum over the version number. If the checksum is that of the current format's record, any other
  // version number is corrupt, and does not mean a later format.
  const auto sealed = lmdb::sealed_value::split(stored);
  const auto own = named_checksum(database_format::format_key, database_format::encode_format());
  if (sealed && sealed->checksum == own) return database_format::version;
  return database_format::decode_format(stored).value_or(0);
}

}  // namespace

std::unexpected<error> damage_in(const std::filesystem::path& file, std::string_view clause) {
  return fail(errc::corrupt, "'{}' is damaged: {}", file.string(), clause);
}

std::unexpected<error> database_reader::damage(std::string_view clause) const {
  if (!pages_.check_reads()) return fail(pages_.check_reads().error());
  return damage_in(directory_ / "data.mdb", clause);
}

result<database_reader> database_reader::open(const std::filesystem::path& directory) {
  auto pages = lmdb::page_reader::open(directory / "data.mdb");
  if (!pages && pages.error().code == errc::corrupt) return damage_in(directory / "data.mdb", pages.error().message);
  if (!pages) return fail(std::move(pages).error());
  database_reader out{directory, *std::move(pages)};
  out.front_ = out.read_front();
  if (!out.pages_.check_reads()) return fail(out.pages_.check_reads().error());
  return out;
}

result<void> database_reader::read_front() {
  const auto listed = pages_.read(pages_.header().main, /*flags=*/0, [this](const page_record& found) {
    if (found.table) tables_.emplace(std::string{found.key.begin(), found.key.end()}, *found.table);
    return result<void>{};
  });
  const auto table = tables_.find(database_format::meta_table);
  auto outcome = table == tables_.end() ? result<void>{} : read_meta(table->second);
  if (pages_.has_met_free_page()) {
    meta_.clear();
    return damage(pages_.check_free_list().error().message);
  }
  if (format_ > database_format::version || (format_ == 0 && has_stock_tables(tables_))) return refuse_format();
  if (!listed) return damage(listed.error().message);
  if (!outcome) return damage(outcome.error().message);
  if (format_ == 0) {
    // If the log table exists, the file is Muster's, and the name of its `meta` table may be corrupt. Otherwise the
    // file belongs to another program.
    return tables_.contains(database_format::log_table) ? damage("its format is unreadable") : refuse_format();
  }
  const auto number_in = [this](std::string_view name) {
    return database_format::decode_number(find_meta(name).value_or(byte_view{}));
  };
  generation_ = number_in(database_format::generation_key).value_or(0);
  digest_ = number_in(database_format::digest_key);
  if (generation_ == 0 || (format_ > 1 && !digest_)) return damage("a record of its table 'meta' is missing");
  return {};
}

result<void> database_reader::read_meta(const lmdb::tree& table) {
  auto outcome = pages_.read(table, /*flags=*/0, [this](const page_record& found) {
    meta_.emplace(std::string{found.key.begin(), found.key.end()}, bytes{found.value.begin(), found.value.end()});
    return result<void>{};
  });
  format_ = format_in(find_meta(database_format::format_key).value_or(byte_view{}));
  if (format_ == 1 && !meta_.contains(database_format::digest_key)) return outcome;
  for (auto& [name, stored] : std::exchange(meta_, {})) {
    const auto sealed = lmdb::sealed_value::split(stored);
    if (sealed && sealed->checksum == named_checksum(name, sealed->content)) {
      stored.resize(sealed->content.size());
      meta_.emplace(name, std::move(stored));
    } else if (outcome && format_ != 0) {
      outcome = fail(errc::corrupt, "a record of its table 'meta' has a wrong checksum");
    }
  }
  return outcome;
}

result<void> database_reader::refuse_format() const {
  if (format_ != 0) {
    return fail(errc::incompatible,
                "'{}' holds a database in format {}, made by a later version of muster: this one reads format {} and "
                "has not changed it",
                directory_.string(), format_, database_format::version);
  }
  if (has_stock_tables(tables_)) {
    return fail(errc::incompatible,
                "'{}' holds the database of a stock icegridregistry, which muster cannot open and has not changed: "
                "give muster a directory of its own, and import the data with 'muster db import'",
                directory_.string());
  }
  return fail(errc::incompatible, "'{}' holds an LMDB database of another program: give muster a directory of its own",
              directory_.string());
}

std::optional<byte_view> database_reader::find_meta(std::string_view name) const {
  const auto found = meta_.find(name);
  return found == meta_.end() ? std::nullopt : std::optional<byte_view>{found->second};
}

bool database_reader::is_copy() const {
  const auto original = find_meta(database_format::original_file_key);
  return original && !std::ranges::equal(*original, os::file_identity(pages_.file()));
}

std::vector<std::string> database_reader::foreign_tables() const {
  std::vector<std::string> out;
  for (const auto& [name, table] : tables_) {
    const bool is_ours = name == database_format::meta_table || name == database_format::log_table ||
                         database_format::parse_rows_table(name);
    if (!is_ours) out.push_back(name);
  }
  return out;
}

template <typename Checksum, typename Visit>
result<void> database_reader::read_numbered(const std::string& name, Checksum checksum_of, Visit visit) {
  std::optional<std::uint64_t> damaged_key;
  result<void> visited;
  const auto walked = pages_.read(tables_.at(name), MDB_INTEGERKEY, [&](const page_record& found) -> result<void> {
    std::uint64_t key = 0;
    std::memcpy(&key, found.key.data(), sizeof key);
    const auto sealed = digest_ ? lmdb::sealed_value::split(found.value) : lmdb::sealed_value{found.value};
    if (!sealed || (digest_ && sealed->checksum != checksum_of(key, sealed->content))) {
      damaged_key = damaged_key.value_or(key);
      return {};
    }
    return visited = visit(key, *sealed);
  });
  if (damaged_key) return damage(fmt::format("record {} of its table '{}' has a wrong checksum", *damaged_key, name));
  if (!visited) return visited;
  return walked ? walked : damage(walked.error().message);
}

result<void> database_reader::read_rows(const row_visitor& visit) {
  if (!front_) return front_;
  std::map<std::uint8_t, std::string> names;
  for (const auto& [name, table] : tables_) {
    const auto parsed = database_format::parse_rows_table(name);
    if (parsed && parsed->generation == generation_) names.emplace(parsed->table, name);
  }
  std::uint64_t sum = 0;
  for (const auto& [number, name] : names) {
    const auto add = [&, table = number](std::uint64_t key, const lmdb::sealed_value& row) {
      sum += row.checksum;
      return visit(table, key, row.content);
    };
    if (auto read = read_numbered(name, std::bind_front(row_checksum, number), add); !read) return read;
  }
  if (digest_ && sum != *digest_) return damage("a row is missing or outdated");
  // In a database without checksums, fail if a page that was read is marked as free, because its rows may be stale.
  return !digest_ && pages_.has_met_free_page() ? damage(pages_.check_free_list().error().message) : result<void>{};
}

result<void> database_reader::read_log(const change_visitor& visit) {
  if (!front_) return front_;
  if (!tables_.contains(database_format::log_table)) return damage("its log is missing");
  std::optional<std::uint64_t> last;
  result<void> gap;
  const auto read = read_numbered(
      database_format::log_table,
      [](std::uint64_t key, byte_view change) { return change_checksum(serial{key}, change); },
      [&](std::uint64_t key, const lmdb::sealed_value& entry) {
        if (last && key != *last + 1) gap = damage(fmt::format("its log jumps from change {} to {}", *last, key));
        last = key;
        return visit(serial{key}, entry.content);
      });
  return read ? gap : read;
}

result<void> database_reader::check_spare_pages() {
  for (const auto& [name, table] : tables_) {
    const auto parsed = database_format::parse_rows_table(name);
    if (!parsed || parsed->generation == generation_) continue;
    const auto walked = pages_.read(table, MDB_INTEGERKEY, [](const page_record&) { return result<void>{}; });
    if (!walked) return damage(walked.error().message);
  }
  const auto checked = pages_.check_free_list();
  return checked ? checked : damage(checked.error().message);
}

result<void> database_reader::read_all(load_visitor& visitor) {
  const auto state = find_meta(database_format::state_key);
  return front_.and_then([&] { return state ? visitor.meta(*state) : result<void>{}; })
      .and_then([&] { return read_rows(std::bind_front(&load_visitor::row, &visitor)); })
      .and_then([&] { return read_log(std::bind_front(&load_visitor::log, &visitor)); })
      .and_then([&] { return check_spare_pages(); });
}

}  // namespace muster::grid::replication
