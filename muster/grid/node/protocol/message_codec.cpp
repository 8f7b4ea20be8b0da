#include "muster/grid/node/protocol/message_codec.hpp"

#include <bit>
#include <cmath>
#include <limits>
#include <utility>

#include <xxhash.h>

#include "muster/base/record_codec.hpp"
#include "muster/grid/node/protocol/envelope.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid::node::protocol {
namespace {

/// Precedes the warnings and the exits in a `report`.
constexpr std::uint8_t section_marker = 1;

class message_writer : public record_writer<message_writer> {
 public:
  using record_writer::put;

  void put(duration value) { put(value.count()); }
  void put(const uuid& id) { out_.id(id); }
  void put(const error& cause) {
    put(cause.code);
    put(cause.message);
  }
  void put(const catalog::encoded_proxy& proxy) { out_.blob(proxy.content()); }
  void put(const load_averages& load) {
    for (const float average : load) put(std::bit_cast<std::uint32_t>(average));
  }
  void put(const disk_warning& warning) { put(to_text(warning)); }
  void put(const certificate_warning& warning) { put(to_text(warning)); }
  void put(const server_condition& /*sent at the end of its report*/) {}
  void put(const chosen_port& /*sent at the end of its report*/) {}
  void put(const check_warning& /*sent at the end of its report*/) {}
  void put(const unexpected_exits& /*sent at the end of its report*/) {}
  void put(const replica_status& status) {
    put(status.is_master);
    put(status.log_position);
    put(status.replicas);
    if (!status.terms.empty()) put(status.terms);
  }
  void put(const std::optional<server_history>& servers) {
    if (servers) put<server_history>(*servers);
  }
  void put(const grid_details& /*stored at the end of its grid*/) {}
  void put(const known_grid& grid) {
    put<known_grid>(grid);
    if (grid.servers && grid.details != grid_details{}) put<grid_details>(grid.details);
  }
  void put(const missing_changes& message) {
    put(message.history);
    put(message.changed_servers);
    put(message.kept_servers);
    if (message.kept_names.empty()) return;
    put(message.kept_names);
    if (!message.kept_fingerprints.empty()) put(message.kept_fingerprints);
  }
  void put(const report& message) {
    put(message.servers);
    put(message.node.daemon);
    put(message.node.is_drained);
    for (const auto& server : message.servers) put<server_condition>(server.condition);
    put(message.runs_programs);
    for (const auto& server : message.servers) put(server.port.number);
    put(section_marker);
    for (const auto& server : message.servers) put(server.warning.text);
    put(section_marker);
    for (const auto& server : message.servers) put<unexpected_exits>(server.ends);
    for (const auto& server : message.servers) put(server.port.named);
    if (!message.node.reload_refusal.empty()) put(message.node.reload_refusal);
  }
};

class message_reader : public record_reader<message_reader> {
 public:
  using record_reader::get;
  using record_reader::record_reader;

  // The second argument of `get_enum` is the highest valid enumerator.
  void get(errc& code) { code = get_enum(in_, errc::unsupported); }
  void get(server_state& state) { state = get_enum(in_, server_state::destroyed); }
  void get(catalog::descriptor::activation_mode& mode) {
    mode = get_enum(in_, catalog::descriptor::activation_mode::session);
  }
  void get(server_fault& fault) { fault = get_enum(in_, server_fault::keeps_crashing); }
  void get(call_mode& mode) { mode = get_enum(in_, call_mode::idempotent); }
  void get(file_kind& kind) { kind = get_enum(in_, file_kind::log); }
  void get(replica_port& port) { port = get_enum(in_, replica_port::internal); }
  void get(duration& value) {
    duration::rep count = 0;
    get(count);
    value = duration{count};
    // Limit the duration: the receiver adds several such durations to an instant, and the sum must not overflow.
    require(count >= 0 && value <= std::chrono::seconds{std::numeric_limits<std::int32_t>::max()});
  }
  void get(uuid& id) { id = in_.id(); }
  void get(error& cause) {
    get(cause.code);
    get(cause.message);
  }
  void get(catalog::encoded_proxy& proxy) {
    auto decoded = catalog::encoded_proxy::read(in_.blob());
    require(decoded.has_value());
    if (decoded) proxy = *std::move(decoded);
  }
  void get(load_averages& load) {
    for (float& average : load) {
      std::uint32_t bits = 0;
      get(bits);
      average = std::bit_cast<float>(bits);
      require(std::isfinite(average));  // Replicas sort nodes by their load, and a NaN would break the sort.
    }
  }
  void get(disk_warning& warning) { warning = parse_disk_warning(in_.string()); }
  void get(certificate_warning& warning) { warning = parse_certificate_warning(in_.string()); }
  void get(server_condition& /*sent at the end of its report*/) {}
  void get(chosen_port& /*sent at the end of its report*/) {}
  void get(check_warning& /*sent at the end of its report*/) {}
  void get(unexpected_exits& /*sent at the end of its report*/) {}
  void get(replica_status& status) {
    get(status.is_master);
    get(status.log_position);
    get(status.replicas);
    if (!in_.at_end()) get(status.terms);
  }
  void get(std::optional<server_history>& servers) {
    if (!in_.at_end()) get<server_history>(servers.emplace());
  }
  void get(grid_details& details) {
    if (!in_.at_end()) get<grid_details>(details);
  }
  void get(missing_changes& message) {
    get(message.history);
    get(message.changed_servers);
    get(message.kept_servers);
    if (!in_.at_end()) get(message.kept_names);
    if (!in_.at_end()) get(message.kept_fingerprints);
  }
  void get(report& message) {
    get(message.servers);
    get(message.node.daemon);
    get(message.node.is_drained);
    for (auto& server : message.servers) get<server_condition>(server.condition);
    get(message.runs_programs);
    for (auto& server : message.servers) get(server.port.number);
    require(in_.u8() == section_marker);
    for (auto& server : message.servers) get(server.warning.text);
    require(in_.u8() == section_marker);
    for (auto& server : message.servers) get<unexpected_exits>(server.ends);
    for (auto& server : message.servers) get(server.port.named);
    if (in_.at_end()) return;
    get(message.node.reload_refusal);
    require(!message.node.reload_refusal.empty());
  }
};

template <typename Message>
bytes write_message(const Message& message) {
  message_writer out;
  out.put(message);
  return std::move(out).take();
}

template <typename Message>
result<Message> read_message(byte_view input) {
  message_reader in{input};
  Message message;
  in.get(message);
  if (auto finished = in.finish("a message between a node and a replica"); !finished) {
    return fail(std::move(finished).error());
  }
  return message;
}

template <typename Record>
result<Record> read_stored_record(byte_view input) {
  auto record = envelope::open(input).and_then([](const auto& file) { return read_message<Record>(file.content); });
  if (record && record->format != Record{}.format) {
    return fail(errc::incompatible, "the record has a format that this release does not support; upgrade Muster");
  }
  return record;
}

}  // namespace

bytes encode(const to_replica& message) { return write_message(message); }
bytes encode(const to_node& message) { return write_message(message); }

result<to_replica> decode_to_replica(byte_view input) { return read_message<to_replica>(input); }
result<to_node> decode_to_node(byte_view input) { return read_message<to_node>(input); }

bytes encode_inspection(const inspection& message) { return write_message(message); }
result<inspection> decode_inspection(byte_view input) { return read_message<inspection>(input); }

bytes encode_running_server(const running_server& server) { return envelope::seal(uuid{}, write_message(server)); }
result<running_server> decode_running_server(byte_view input) { return read_stored_record<running_server>(input); }

bytes encode_known_grid(const known_grid& grid) { return envelope::seal(grid.database, write_message(grid)); }
result<known_grid> decode_known_grid(byte_view input) { return read_stored_record<known_grid>(input); }

std::uint64_t fingerprint_of(const catalog::descriptor::server_plan& plan) {
  const auto encoded = write_message(plan);
  return XXH3_64bits(encoded.data(), encoded.size());
}

bytes encode_stored_plans(const stored_plans& plans) { return envelope::seal(plans.database, write_message(plans)); }
result<stored_plans> decode_stored_plans(byte_view input) { return read_stored_record<stored_plans>(input); }

}  // namespace muster::grid::node::protocol
