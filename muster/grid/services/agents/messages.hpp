#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>
#include "muster/base/bytes.hpp"
#include "muster/grid/catalog/registration.hpp"
#include "muster/grid/catalog/tokens.hpp"
#include "muster/grid/node/protocol/session_event.hpp"
#include "muster/grid/services/wake.hpp"

/// The messages between an agent and a replica, which travel as `grid::node::protocol::agent_data`; see
/// docs/internals/protocols/agents.md. The order of the members and alternatives here is the wire format.
namespace muster::grid::services::agents {

using node::protocol::link_id;
using node::protocol::session_event;

/// A *topic* is what an agent subscribes to: usually a service's name in lower case. The empty topic covers all
/// services and hosts.
inline constexpr std::string_view everything{};
/// The topic of the hosts without their instances. No service has this name.
inline constexpr std::string_view all_hosts{"\n"};
inline constexpr std::size_t topics_max = 16'384;
inline constexpr std::size_t topic_bytes_max = 1024;

// --- From an agent to every replica ---

/// An agent's report of its host and instances. The first report of a session has the full state, and later reports
/// have only the changes.
struct machine_report {
  bool is_whole{false};
  std::optional<catalog::host> host{};  ///< set only if the host has changed
  std::vector<catalog::registration> changed{};
  std::vector<std::string> removed{};
};

/// The version of a machine's reported state, for comparing reports by age.
struct machine_version {
  std::uint64_t incarnation{0};  ///< derived from the wall clock at the agent's start, so it almost always rises
  std::uint64_t counter{0};

  friend auto operator<=>(const machine_version&, const machine_version&) = default;
};

struct versioned_report {
  machine_version version{};
  machine_report report{};
};

/// Changes an agent's subscriptions to individual machines. The replica sends the state of each added machine (a
/// `machine_status`), and then each change of it.
struct change_machine_watches {
  std::vector<std::string> dropped{};
  std::vector<std::string> added{};
};

/// Requests the names of the agents that the replica considers alive. The replica answers with a `live_agents`.
struct live_agents_request {};

/// Announces a graceful shutdown. Unless the agent returns soon, its instances are removed instead of turning critical.
struct leave_notice {};

// --- From an agent to its *source*, the one replica from which it reads ---

/// Asks a replica to become the one from which the agent reads. The replica sends the names and tags of all services,
/// the `grid_facts` and the full state of each topic, and afterwards their changes.
struct subscribe {
  std::vector<std::string> topics{};
};
struct unsubscribe {};
struct change_topics {
  std::vector<std::string> dropped{};
  std::vector<std::string> added{};
};

/// A barrier. The replica echoes it once its view includes all earlier reports, and it has sent the resulting updates.
struct sync_mark {
  std::uint64_t number{0};
};

/// An HTTP request that only a replica can answer.
struct http_call {
  std::uint64_t id{0};
  std::string method{};
  std::string target{};
  std::string body{};
  std::string authorization{};
  std::string address{};
  std::string granted{};  ///< the right that the agent gives this caller without a token
};
/// Cancels an `http_call`, for example because the client of a stream has disconnected.
struct http_cancel {
  std::uint64_t id{0};
};

/// A bare `machine_report` is never sent. It holds its position, because positions are the kinds on the wire.
using from_agent =
    std::variant<machine_report, leave_notice, subscribe, unsubscribe, change_topics, sync_mark, http_call, http_cancel,
                 wake_request, versioned_report, change_machine_watches, live_agents_request>;

// --- From a replica to every agent ---

/// Tells an agent that the replica has rejected it, and will ignore it for the rest of the session.
struct rejection {
  std::string reason{};
};

/// A summary of the replica's state, by which agents choose the replica to read from.
struct replica_summary {
  std::uint64_t agents_heard{0};
  bool knows_services{false};
  bool knows_master{false};
  bool is_small{false};  ///< the grid is so small that each agent may subscribe to `everything`

  friend bool operator==(const replica_summary&, const replica_summary&) = default;
};

/// Tells the agent whether the replica is stale, which the agent cannot always detect itself.
struct staleness_notice {
  bool is_stale{false};  ///< the replica knows that it may be missing changes
};

struct live_agents_digest {
  /// The XOR of the name hashes of all agents that the replica considers alive. So the XOR of two replicas' digests
  /// does not change when both gain or lose the same agent.
  std::uint64_t digest{0};
  bool is_partitioned{false};  ///< the replica is probably partitioned from the other machines

  friend bool operator==(const live_agents_digest&, const live_agents_digest&) = default;
};

struct live_agents {
  std::vector<std::string> heard{};
};

// --- From a replica to the agents that read from it ---

/// The entry that leads `grid_facts::tokens` while the grid requires tokens: a caller without one has no right. No
/// token has an empty hash, so an agent of 0.9.0 stores the entry and otherwise ignores it.
[[nodiscard]] inline catalog::access_token anonymous_without_right() { return {.name = "anonymous", .right = "none"}; }

struct grid_facts {
  bool knows_master{false};
  std::string leader{};
  std::vector<std::string> peers{};
  std::vector<catalog::access_token> tokens{};
  std::vector<std::string> arbiter_endpoints{};  ///< the arbiter's URLs

  [[nodiscard]] bool requires_token() const noexcept { return !tokens.empty() && tokens.front().hash.empty(); }
  /// Whether the grid lets a local caller register. The hash is empty for a caller without a token.
  [[nodiscard]] bool lets_register(std::string_view token_hash) const;

  friend bool operator==(const grid_facts&, const grid_facts&) = default;
};

struct summary_update {
  bool is_whole{false};
  std::vector<service_summary> changed{};
  std::vector<std::string> removed{};
};

struct shown_instance {
  std::string key{};  ///< identifies the instance within its service
  services::source source{};
  catalog::registration record{};
  services::verdict verdict{};
  std::string node{};
  std::string server{};
  std::optional<std::uint32_t> owner{};  ///< its host, as a position in `topic_update::owners`
};

struct removed_instance {
  std::string service{};
  std::string key{};
};

struct topic_update {
  std::string topic{};
  bool is_whole{false};
  std::vector<catalog::host> owners{};
  std::vector<shown_instance> changed{};
  std::vector<removed_instance> removed{};
  // The next two fields are used only for the topics `everything` and `all_hosts`.
  std::vector<catalog::host> changed_hosts{};
  std::vector<std::string> removed_hosts{};
};

/// The state of a replica's contact with an agent, from worst to best.
enum class contact_state : std::uint8_t {
  absent,
  silent,
  /// The agent's session has just ended; its registered instances still pass, but its deployed instances do not.
  closed,
  heard,
};

/// An agent's liveness and version, as one replica sees them.
struct machine_stamp {
  std::string name{};
  agents::contact_state contact_state{};
  machine_version version{};

  friend bool operator==(const machine_stamp&, const machine_stamp&) = default;
};

struct stamped_update {
  topic_update update{};
  std::vector<machine_stamp> stamps{};  ///< one for each machine in the update, except those unknown to the replica
};

/// A replica's view of one machine, in answer to `change_machine_watches`. It is sent before the topic updates for the
/// same change, and may come from any replica.
struct machine_status {
  machine_stamp stamp{};
  topic_update update{};  ///< the machine's host and instances; `update.topic` is unused
};

struct http_header {
  std::string name{};
  std::string value{};
};
struct http_answer {
  std::uint64_t id{0};
  bool is_event{false};  ///< `body` is one event of a stream, and more answers follow
  std::uint16_t status{200};
  std::string content_type{};
  std::string body{};
  std::vector<http_header> headers{};
};

/// A bare `topic_update` is never sent either.
using to_agent =
    std::variant<rejection, replica_summary, grid_facts, summary_update, topic_update, sync_mark, http_answer,
                 live_agents_digest, live_agents, stamped_update, machine_status, staleness_notice>;

// --- What an agent saves on disk for its next start ---

/// The content of the file `alive`.
struct stored_ttls {
  std::map<std::string, std::int64_t> extended{};  ///< see `stored_services::extended_ttls`
};

struct stored_snapshot {
  std::int64_t saved_at_ms{0};
  std::int64_t last_contact_ms{0};
  bool is_handed_over{false};  ///< saved by a reload, so the data is still current
  bool was_partitioned{false};
  std::map<std::string, std::int64_t> ttls{};  ///< each TTL check's remaining milliseconds; saved only for a reload
  std::optional<grid_facts> facts{};           ///< empty if the agent has never reached a replica
  summary_update summaries{};
  std::vector<std::string> topics{};
  stamped_update content{};  ///< the instances and hosts of `topics`
};

/// One encoded message for one or more links.
struct outgoing {
  std::vector<link_id> links;
  bytes content;
};

[[nodiscard]] bytes encode(const from_agent& message);
[[nodiscard]] bytes encode(const to_agent& message);
[[nodiscard]] bytes encode(const stored_snapshot& stored);
[[nodiscard]] bytes encode(const stored_ttls& stored);
/// The decoders accept untrusted input, and fail with `corrupt` if it is malformed.
[[nodiscard]] result<from_agent> decode_from_agent(byte_view input);
[[nodiscard]] result<to_agent> decode_to_agent(byte_view input);
[[nodiscard]] result<stored_snapshot> decode_stored_snapshot(byte_view input);
[[nodiscard]] result<stored_ttls> decode_stored_ttls(byte_view input);

/// Hashes an agent's name. Every release must compute the same value, because digests from different replicas are
/// compared, and the node id that Consul's clients see is derived from it.
[[nodiscard]] std::uint64_t hash_of_name(std::string_view name);

/// Returns the host with a new check `serfHealth`, from which Consul's clients learn whether an agent is alive.
[[nodiscard]] std::shared_ptr<const catalog::host> with_presence(catalog::host host, bool is_heard);
inline constexpr std::string_view presence_check_id = "serfHealth";

}  // namespace muster::grid::services::agents
