#include "muster/grid/front_end/dns/packet.hpp"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <set>
#include <span>

#include <stdbool.h>  // without it, ldns defines `bool` as a macro

#include <ldns/ldns.h>

#include <fmt/format.h>

#include "muster/base/invariant.hpp"
#include "muster/grid/front_end/dns/zone.hpp"

namespace muster::grid::front_end::dns {
namespace {

using packet_pointer = std::unique_ptr<ldns_pkt, decltype(&ldns_pkt_free)>;

ldns_rdf* name_field(const std::string& name) { return ldns_dname_new_frm_str(name.c_str()); }
ldns_rdf* name_field(const bytes& wire) { return ldns_rdf_new_frm_data(LDNS_RDF_TYPE_DNAME, wire.size(), wire.data()); }
ldns_rdf* short_field(std::uint16_t value) { return ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, value); }
ldns_rdf* long_field(std::uint32_t value) { return ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, value); }

std::vector<ldns_rdf*> fields_of(const record& content, std::uint32_t ttl_s) {
  constexpr std::uint32_t hour_s = 3600;  // the SOA timers; only secondary servers would use them
  switch (content.type) {
    case record_type::srv:
      return {short_field(1), short_field(content.weight), short_field(content.port), name_field(content.target)};
    case record_type::soa:
      return {name_field(fmt::format("{}.{}", name_server_label, content.target)),
              name_field("hostmaster." + content.target),
              long_field(1),
              long_field(hour_s),
              long_field(hour_s),
              long_field(hour_s),
              long_field(ttl_s)};
    case record_type::a:
    case record_type::aaaa: {
      const auto octets = short_form(*content.address);
      return {ldns_rdf_new_frm_data(octets.size() == 4 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA, octets.size(),
                                    octets.data())};
    }
    default: return {name_field(content.target)};
  }
}

/// Adds a record to the packet. The packet takes ownership of the record and of its name, `owner`.
ldns_rr* add_record(ldns_pkt* packet, ldns_pkt_section section, ldns_rdf* owner, record_type type) {
  auto* added = ldns_rr_new();
  ldns_rr_set_owner(added, owner);
  ldns_rr_set_type(added, static_cast<ldns_rr_type>(type));
  ldns_pkt_push_rr(packet, section, added);
  return added;
}

/// Returns an upper bound for the record's encoded size, given that its name is compressed to a pointer. It is exact
/// for addresses and SRV records.
std::size_t answer_bytes(const record& one) {
  constexpr std::size_t fixed_bytes = 12;
  constexpr std::size_t srv_numbers_bytes = 6;
  constexpr std::size_t soa_bytes = 40;
  const auto target_bytes = one.target.size() + (one.target.ends_with('.') ? 1 : 2);
  switch (one.type) {
    case record_type::a:
    case record_type::aaaa: return fixed_bytes + short_form(*one.address).size();
    case record_type::srv: return fixed_bytes + srv_numbers_bytes + target_bytes;
    case record_type::soa: return fixed_bytes + soa_bytes;
    default: return fixed_bytes + target_bytes;
  }
}

/// The records of one message.
struct sections {
  std::span<const std::string> aliases{};
  std::vector<const record*> answers{};
  std::vector<const record*> additional{};  ///< the SRV and NS records whose targets' addresses are added
  bool has_authority{false};
  bool is_cut{false};
};

void add_records(ldns_pkt* packet, const question& asked, const reply& content, const sections& chosen) {
  const auto add = [&](ldns_pkt_section section, ldns_rdf* owner, const record& one) {
    auto* added = add_record(packet, section, owner, one.type);
    ldns_rr_set_ttl(added, content.ttl_s);
    for (auto* field : fields_of(one, content.ttl_s)) {
      MUSTER_INVARIANT(field != nullptr, "the names in records are valid");
      ldns_rr_push_rdf(added, field);
    }
  };
  const std::string* last_alias = nullptr;
  const auto owner = [&] { return last_alias != nullptr ? name_field(*last_alias) : name_field(asked.wire_name); };
  for (const auto& alias : chosen.aliases) {
    add(LDNS_SECTION_ANSWER, owner(), {record_type::cname, alias});
    last_alias = &alias;
  }
  for (const auto* one : chosen.answers) add(LDNS_SECTION_ANSWER, owner(), *one);
  for (const auto* one : chosen.additional) {
    add(LDNS_SECTION_ADDITIONAL, name_field(one->target),
        {.type = one->address->is_version_4() ? record_type::a : record_type::aaaa, .address = one->address});
  }
  if (chosen.has_authority) add(LDNS_SECTION_AUTHORITY, name_field(content.zone), {record_type::soa, content.zone});
}

bytes write_sections(const question& asked, const reply& content, const sections& chosen) {
  const packet_pointer owner{ldns_pkt_new(), ldns_pkt_free};
  auto* packet = owner.get();
  const auto code = static_cast<std::uint8_t>(content.code);
  ldns_pkt_set_qr(packet, true);
  ldns_pkt_set_aa(packet, !content.zone.empty());
  ldns_pkt_set_rd(packet, asked.wants_recursion);
  ldns_pkt_set_tc(packet, chosen.is_cut);
  ldns_pkt_set_rcode(packet, code % 16);
  if (asked.edns_bytes) {
    ldns_pkt_set_edns_udp_size(packet, datagram_bytes_max);
    ldns_pkt_set_edns_extended_rcode(packet, code / 16);
    ldns_pkt_set_edns_do(packet, asked.accepts_dnssec);  // echo the DNSSEC OK bit (RFC 3225, section 3)
  }
  if (!asked.wire_name.empty()) {
    auto* repeated = add_record(packet, LDNS_SECTION_QUESTION, name_field(asked.wire_name), asked.type);
    ldns_rr_set_class(repeated, static_cast<ldns_rr_class>(asked.record_class));
  }
  add_records(packet, asked, content, chosen);
  std::uint8_t* wire = nullptr;
  std::size_t size = 0;
  const auto status = ldns_pkt2wire(&wire, packet, &size);
  MUSTER_INVARIANT(status == LDNS_STATUS_OK, "a reply can be written");
  // Write the opcode directly into the encoded header, because ldns's enum lacks most opcodes.
  wire[2] |= static_cast<std::uint8_t>(asked.opcode << LDNS_OPCODE_SHIFT);
  bytes out{wire, wire + size};
  std::free(wire);
  return out;
}

/// Adds as many answer records to `chosen` as the limits allow. `size` is the message's size in bytes before that.
/// Returns the new size.
std::size_t select_answers(sections& chosen, std::size_t size, const reply& content, const reply_limits& limits,
                           std::size_t first) {
  const auto& all = content.answers;
  const auto count = content.is_alias() ? 1 : std::min(all.size(), limits.selection_answers_max);
  for (std::size_t i = 0; i < count; ++i) {
    const auto& one = all[(first + i) % all.size()];
    const auto next_size = size + answer_bytes(one);
    if (i > 0 && next_size > limits.selection_bytes_max) break;
    chosen.is_cut = next_size > limits.bytes_max;
    if (chosen.is_cut) break;
    chosen.answers.push_back(&one);
    size = next_size;
  }
  return size;
}

void select_additional(sections& chosen, std::size_t room_bytes) {
  constexpr std::size_t record_bytes_min = 16;
  std::set<std::string_view> targets;
  for (const auto* one : chosen.answers) {
    if (chosen.additional.size() == room_bytes / record_bytes_min) return;
    if (one->target.empty() || !one->address) continue;
    if (targets.insert(one->target).second) chosen.additional.push_back(one);
  }
}

}  // namespace

question read_question(byte_view query) {
  question out{.fault = response_code::format_error,
               .opcode = static_cast<std::uint8_t>(LDNS_OPCODE_WIRE(query.data())),
               .wants_recursion = LDNS_RD_WIRE(query.data()) != 0};
  if (out.opcode != LDNS_PACKET_QUERY) return {response_code::not_implemented, out.opcode};
  // Check the record counts before ldns parses the query. It must have exactly one question, and no other record but
  // one for EDNS.
  const auto* header = query.data();
  if (LDNS_QDCOUNT(header) != 1 || LDNS_ANCOUNT(header) + LDNS_NSCOUNT(header) != 0 || LDNS_ARCOUNT(header) > 1) {
    return out;
  }
  ldns_pkt* packet = nullptr;
  if (ldns_wire2pkt(&packet, query.data(), query.size()) != LDNS_STATUS_OK) return out;
  const packet_pointer owner{packet, ldns_pkt_free};
  const auto* asked = ldns_rr_list_rr(ldns_pkt_question(packet), 0);
  const byte_view name{ldns_rdf_data(ldns_rr_owner(asked)), ldns_rdf_size(ldns_rr_owner(asked))};
  out.wire_name.assign(name.begin(), name.end());
  for (auto rest = name; rest.front() != 0; rest = rest.subspan(1U + rest.front())) {
    out.name.append(out.name.empty() ? "" : ".").append(rest.begin() + 1, rest.begin() + 1 + rest.front());
  }
  out.type = static_cast<record_type>(ldns_rr_get_type(asked));
  out.record_class = static_cast<std::uint16_t>(ldns_rr_get_class(asked));
  if (ldns_pkt_edns(packet)) out.edns_bytes = ldns_pkt_edns_udp_size(packet);
  out.accepts_dnssec = ldns_pkt_edns_do(packet);
  const bool is_transfer = ldns_rr_get_type(asked) == LDNS_RR_TYPE_AXFR || ldns_rr_get_type(asked) == LDNS_RR_TYPE_IXFR;
  out.fault = out.record_class != LDNS_RR_CLASS_IN || is_transfer ? response_code::refused : response_code::no_error;
  if (ldns_pkt_edns_version(packet) != 0) out.fault = response_code::bad_version;
  return out;
}

bytes write_reply(const question& asked, const reply& content, const reply_limits& limits, std::size_t first,
                  std::span<const std::string> aliases) {
  sections chosen{.aliases = aliases, .has_authority = content.answers.empty() && !content.zone.empty()};
  auto wire = write_sections(asked, content, chosen);
  if (wire.size() <= limits.bytes_max && !content.answers.empty()) {
    const auto size = select_answers(chosen, wire.size(), content, limits, first);
    // Add no additional records beyond 32 KiB. The resolver library c-ares re-encodes a message with less compression,
    // and fails if the result exceeds 64 KiB.
    constexpr std::size_t additional_end_max = std::size_t{32} << 10U;
    const auto room = std::max(size, std::min(limits.bytes_max, additional_end_max)) - size;
    select_additional(chosen, room);
    wire = write_sections(asked, content, chosen);
    // Drop additional records until the reply fits. Their size is not known in advance, because ldns compresses their
    // names.
    while (wire.size() > size + room && !chosen.additional.empty()) {
      chosen.additional.resize(chosen.additional.size() * room / (wire.size() - size));
      wire = write_sections(asked, content, chosen);
    }
  }
  return wire.size() <= limits.bytes_max ? wire : write_sections(asked, content, {.is_cut = true});
}

std::size_t answer_count(byte_view message) { return LDNS_ANCOUNT(message.data()); }

}  // namespace muster::grid::front_end::dns
