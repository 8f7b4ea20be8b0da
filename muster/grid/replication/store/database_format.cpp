#include "muster/grid/replication/store/database_format.hpp"

#include <charconv>

#include <fmt/format.h>

#include "muster/base/codec.hpp"

namespace muster::grid::replication::database_format {
namespace {

constexpr std::string_view magic = "muster registry";
constexpr std::string_view rows_prefix = "rows-";

template <typename Number>
bool parse_number(std::string_view text, Number& out) {
  const auto [end, status] = std::from_chars(text.data(), text.data() + text.size(), out);
  return status == std::errc{} && end == text.data() + text.size();
}

}  // namespace

bytes encode_format() {
  byte_writer out;
  out.string(magic);
  out.size(version);
  return std::move(out).take();
}

result<std::uint64_t> decode_format(byte_view record) {
  // Ignores further bytes, because a later version may add fields after the version number.
  byte_reader in{record};
  const std::string_view text = in.string();
  const std::uint64_t number = in.size();
  if (in.failed() || text != magic) return fail(errc::corrupt, "the database's format record is not readable");
  return number;
}

bytes encode_number(std::uint64_t number) {
  byte_writer out;
  out.u64(number);
  return std::move(out).take();
}

std::optional<std::uint64_t> decode_number(byte_view record) {
  return record.size() == sizeof(std::uint64_t) ? std::optional{byte_reader{record}.u64()} : std::nullopt;
}

std::string rows_table(std::uint64_t generation, std::uint8_t table) {
  return fmt::format("{}{}-{}", rows_prefix, generation, table);
}

std::optional<rows_table_name> parse_rows_table(std::string_view name) {
  if (!name.starts_with(rows_prefix)) return std::nullopt;
  name.remove_prefix(rows_prefix.size());
  const std::size_t dash = name.find('-');
  rows_table_name out;
  if (dash == std::string_view::npos || !parse_number(name.substr(0, dash), out.generation) ||
      !parse_number(name.substr(dash + 1), out.table)) {
    return std::nullopt;
  }
  return out;
}

}  // namespace muster::grid::replication::database_format
