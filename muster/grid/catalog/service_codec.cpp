#include "muster/grid/catalog/service_codec.hpp"

#include <algorithm>
#include <utility>

#include "muster/grid/catalog/service_format.hpp"

namespace muster::grid::catalog {
namespace {

struct service_writer : basic_service_writer<service_writer> {};

struct service_reader : basic_service_reader<service_reader> {
  using basic_service_reader::basic_service_reader;
};

bool is_new_check(const service_check& check) { return check.definition.kind > check_kind::maintenance; }

bool is_new_record(const registration& record) {
  return !record.tagged_addresses.empty() || std::ranges::any_of(record.checks, is_new_check);
}

service_format second_if(bool is_needed) { return is_needed ? service_format::second : service_format::first; }

service_format format_for(const registration& record) {
  const auto is_for_agent = [](const service_check& check) { return check.definition.at_agent != agent_only_fields{}; };
  return std::ranges::any_of(record.checks, is_for_agent) ? service_format::agent_disk
                                                          : second_if(is_new_record(record));
}

template <typename Record>
bytes encode_versioned(const Record& record, service_format format) {
  service_writer out;
  out.chosen = format;
  out.put(format);
  out.put(record);
  return std::move(out).take();
}

template <typename Record>
result<Record> decode_versioned(std::string_view subject, byte_view input,
                                service_format newest = service_format::second) {
  if (input.empty()) return fail(errc::corrupt, "{} is empty", subject);
  service_reader in{input.subspan(1)};
  in.found = static_cast<service_format>(input.front());
  if (in.found < service_format::first || in.found > newest) {
    return fail(errc::incompatible, "{} has format {}, but this version supports only formats 1 to {}; upgrade Muster",
                subject, input.front(), static_cast<int>(newest));
  }
  Record record;
  in.get(record);
  if (const auto finished = in.finish(subject); !finished) return fail(finished.error());
  return record;
}

/// Only these edits are written in the second format. Replicas compare digests of rows, so all must choose alike.
bool needs_second_format(const service_edit& edit) {
  if (const auto* added = std::get_if<register_instance>(&edit)) return is_new_record(added->wanted);
  if (const auto* added = std::get_if<put_check>(&edit)) return is_new_check(added->check);
  return is_external(edit);
}

}  // namespace

row row_of(const stored_registration& record) {
  return {static_cast<std::uint8_t>(table::instances), record.row_key,
          encode_versioned(*record.content, format_for(*record.content))};
}

row row_of(const withdrawal& record) {
  return {static_cast<std::uint8_t>(table::withdrawals), record.row_key,
          encode_versioned(record, service_format::first)};
}

row row_of(const stored_host& record) {
  return {static_cast<std::uint8_t>(table::external_hosts), record.row_key,
          encode_versioned(listing_of(record.content), service_format::second)};
}

bytes encode_edit(const change_services& change) {
  return encode_versioned(change, second_if(needs_second_format(change.edit)));
}

host_listing listing_of(const hosted& content) {
  host_listing out{*content.host};
  for (const auto& stored : content.instances) out.instances.push_back(*stored.value.content);
  std::ranges::sort(out.instances, {}, [](const registration& record) -> const auto& { return record.instance.id; });
  return out;
}

hosted hosted_of(host_listing listing) {
  hosted out{std::make_shared<const host>(std::move(listing.host))};
  for (auto& record : listing.instances) {
    const auto content = std::make_shared<const registration>(std::move(record));
    out.instances.put(content->instance.id, {content});
  }
  return out;
}

result<host_listing> decode_host(byte_view input) { return decode_versioned<host_listing>("an external node", input); }

result<registration> decode_registration(byte_view input) {
  return decode_versioned<registration>("an instance of a service", input, service_format::agent_disk);
}

result<withdrawal> decode_withdrawal(byte_view input) {
  return decode_versioned<withdrawal>("the record of an unreachable adapter", input);
}

result<change_services> decode_edit(byte_view input) {
  return decode_versioned<change_services>("a change of services", input);
}

}  // namespace muster::grid::catalog
