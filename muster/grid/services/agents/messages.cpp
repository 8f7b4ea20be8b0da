#include "muster/grid/services/agents/messages.hpp"

#include <algorithm>
#include <utility>
#include "muster/base/prng.hpp"
#include "muster/grid/catalog/service_format.hpp"
#include "muster/grid/node/protocol/peer_texts.hpp"

namespace muster::grid::services::agents {
namespace {

struct agent_writer : catalog::basic_service_writer<agent_writer> {
  using basic_service_writer::put;

  void put(const services::verdict& judged) {
    put(judged.status);
    put(judged.reason);
    put(judged.is_idle);
    put(judged.can_wake);
  }
};

struct agent_reader : catalog::basic_service_reader<agent_reader> {
  using basic_service_reader::basic_service_reader;
  using basic_service_reader::get;

  void get(services::source& source) { source = get_enum(in_, services::source::replicas); }
  void get(services::verdict& judged) {
    get(judged.status);
    get(judged.reason);
    get(judged.is_idle);
    get(judged.can_wake);
    judged.is_asleep = judged.is_idle && node::protocol::says_instance_sleeps(judged.reason);
  }
  void get(contact_state& heard) { heard = get_enum(in_, contact_state::heard); }
  void get(topic_update& update) {
    get<topic_update>(update);
    for (const auto& one : update.changed) require(!one.owner || *one.owner < update.owners.size());
  }
};

template <typename Message>
bytes write_message(const Message& message) {
  agent_writer out;
  out.put(message);
  return std::move(out).take();
}

template <typename Message>
result<Message> read_message(byte_view input) {
  agent_reader in{input};
  Message message;
  in.get(message);
  if (auto finished = in.finish("a message between an agent and a replica"); !finished) return fail(finished.error());
  return message;
}

}  // namespace

bool grid_facts::lets_register(std::string_view token_hash) const {
  const auto token = std::ranges::find(tokens, token_hash, &catalog::access_token::hash);
  return !requires_token() || (token != tokens.end() && (token->right == "register" || token->right == "admin"));
}

bytes encode(const from_agent& message) { return write_message(message); }
bytes encode(const to_agent& message) { return write_message(message); }
bytes encode(const stored_snapshot& stored) { return write_message(stored); }
bytes encode(const stored_ttls& stored) { return write_message(stored); }

result<from_agent> decode_from_agent(byte_view input) { return read_message<from_agent>(input); }
result<to_agent> decode_to_agent(byte_view input) { return read_message<to_agent>(input); }
result<stored_snapshot> decode_stored_snapshot(byte_view input) { return read_message<stored_snapshot>(input); }
result<stored_ttls> decode_stored_ttls(byte_view input) { return read_message<stored_ttls>(input); }

std::uint64_t hash_of_name(std::string_view name) {
  std::uint64_t hash = 0;
  for (const char letter : name) hash = prng{hash + static_cast<std::uint8_t>(letter)}();
  return hash;
}

std::shared_ptr<const catalog::host> with_presence(catalog::host host, bool is_heard) {
  const catalog::service_check presence{
      {.id = std::string{presence_check_id}, .name = "Serf Health Status", .kind = catalog::check_kind::external},
      {is_heard ? catalog::health::passing : catalog::health::critical,
       is_heard ? "Agent alive and reachable" : "Agent not live or unreachable", /*is_initial=*/false}};
  if (!host.checks.empty() && host.checks.front().definition.id == presence_check_id) {
    host.checks.erase(host.checks.begin());
  }
  host.checks.insert(host.checks.begin(), presence);
  return std::make_shared<const catalog::host>(std::move(host));
}

}  // namespace muster::grid::services::agents
