#include "muster/grid/replication/store/database_rewrite.hpp"

#include "muster/grid/replication/journal/checksum.hpp"
#include "muster/grid/replication/journal/durable_meta.hpp"
#include "muster/grid/replication/store/database_file.hpp"
#include "muster/grid/replication/store/database_format.hpp"

namespace muster::grid::replication {
namespace {

using meta_records = std::map<std::string, bytes, std::less<>>;

/// Copies the rows and the log. Returns the digest.
result<std::uint64_t> copy_content(database_reader& source, const intact_part& part, database_file& target) {
  const auto digest = target.write_rows(source.generation(), std::bind_front(&database_reader::read_rows, &source));
  auto outcome = digest ? target.select(database_format::log_table, MDB_INTEGERKEY) : fail(digest.error());
  if (!outcome) return fail(std::move(outcome).error());
  auto wanted = part.log_from;
  const auto read = source.read_log([&](serial number, byte_view change) {
    if (number != wanted) return result<void>{};
    wanted = next(number);
    std::uint64_t key = number.value();
    return outcome = target.append({sizeof key, &key}, {change, change_checksum(number, change)});
  });
  if (outcome) outcome = part.harmless_damage ? source.pages().check_reads() : read;
  return outcome.transform([&] { return *digest; });
}

result<database_file> begin_copy_of(const database_reader& source, const std::filesystem::path& directory) {
  // Allow for growth, because adding a checksum can move a value to an overflow page of its own.
  constexpr std::uint64_t growth_max = 4;
  return database_file::begin(directory, growth_max * source.pages().file_bytes());
}

void set_own_records(meta_records& meta, std::uint64_t digest) {
  meta[std::string{database_format::format_key}] = database_format::encode_format();
  meta[std::string{database_format::digest_key}] = database_format::encode_number(digest);
}

}  // namespace

result<intact_part> find_sound_part(database_reader& source) {
  if (auto rows = source.read_rows([](auto&&...) { return result<void>{}; }); !rows) return fail(rows.error());
  intact_part out;
  serial log_end;
  auto rest = source.read_log([&](serial number, byte_view) {
    if (number != log_end) out.log_from = number;
    log_end = next(number);
    return result<void>{};
  });
  if (rest) rest = source.check_spare_pages();
  if (rest) return out;
  if (rest.error().code != errc::corrupt) return fail(rest.error());
  const auto meta = decode_meta(source.find_meta(database_format::state_key).value_or(byte_view{}));
  if (!meta) return fail(rest.error());
  if (log_end != next(meta->history.last)) out.log_from = next(meta->history.last);
  if (out.log_from > next(meta->history.acknowledged)) return fail(rest.error());
  out.harmless_damage = rest.error();
  return out;
}

result<std::uint64_t> copy_database(database_reader& source, const intact_part& part,
                                    const std::filesystem::path& directory) {
  auto target = begin_copy_of(source, directory);
  if (!target) return fail(std::move(target).error());
  if (!source.digest()) target->omit_checksums();
  return copy_content(source, part, *target)
      .and_then([&](std::uint64_t) { return target->write_named(database_format::meta_table, source.meta()); })
      .and_then([&] { return target->finish(); });
}

result<void> rewrite_database(database_reader& source, const intact_part& part, const std::filesystem::path& directory,
                              const std::filesystem::path& kept_as) {
  auto target = begin_copy_of(source, directory);
  if (!target) return fail(std::move(target).error());
  const auto digest = copy_content(source, part, *target);
  if (!digest) return fail(digest.error());
  auto meta = source.meta();
  set_own_records(meta, *digest);
  // If the source is a copy of the original database file, store no file identity, so that the new file counts as a
  // copy too. With the stored identity unchanged, it could pass for the original by reusing its inode.
  meta[std::string{database_format::original_file_key}] = source.is_copy() ? bytes{} : target->identity();
  return target->write_named(database_format::meta_table, meta)
      .and_then([&] { return target->finish(kept_as); })
      .transform([](std::uint64_t) {});
}

result<void> write_empty_database(const std::filesystem::path& directory, const bytes& state,
                                  const std::filesystem::path& kept_as) {
  auto target = database_file::begin(directory, state.size());
  if (!target) return fail(std::move(target).error());
  meta_records meta{{std::string{database_format::generation_key}, database_format::encode_number(1)},
                    {std::string{database_format::original_file_key}, target->identity()}};
  set_own_records(meta, /*digest=*/0);
  if (!state.empty()) meta.emplace(database_format::state_key, state);
  return target->select(database_format::log_table, MDB_INTEGERKEY)
      .and_then([&] { return target->write_named(database_format::meta_table, meta); })
      .and_then([&] { return target->finish(kept_as); })
      .transform([](std::uint64_t) {});
}

}  // namespace muster::grid::replication
