#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "muster/grid/services/agents/mirror.hpp"
#include "muster/grid/services/agents/source_choice.hpp"

namespace muster::grid::services::agents {

/// Checks with other replicas before an agent treats a machine as failed. Sans-IO, and owned by one strand.
///
/// An agent normally reads from one replica, its *source*. While a machine's state is being verified (it is
/// *suspected*), this class queries each *confirmer*, that is, each replica that is fit to be the source. The agent's
/// `mirror` then shows the newest state from a confirmer that still reaches the machine.
///
/// The source sends nothing about a machine that it has removed or never seen. So if a confirmer and the source reach
/// different agents, both are asked for their lists of agents, and the machines that the source lacks are
/// verified too.
class failure_confirmation {
 public:
  failure_confirmation(agents::mirror& mirror, const source_choice& replicas) : mirror_{mirror}, replicas_{replicas} {}

  void handle(link_id link, machine_status given, instant now);
  void handle(link_id link, const live_agents& given);

  /// Applies the replicas' answers to the agent's copy of the services, and returns the next queries to send. Call it
  /// after `source_choice::advance`.
  [[nodiscard]] std::vector<outgoing> advance(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }

 private:
  using confirmer_list = std::map<link_id, std::uint64_t>;
  struct statement {
    machine_snapshot snapshot{};
    instant since{};  ///< when the machine's liveness (`contact_state`) or incarnation last changed
    bool is_shown{false};
  };
  struct confirmer {
    std::set<std::string> asked{};
    std::map<std::string, statement> statements{};
    /// The agents that this replica reaches. The list is kept until it can be compared with that of the replica from
    /// which the agent reads.
    std::optional<std::set<std::string>> heard{};
  };

  /// Chooses which replica's report about `machine` the agent shows. Returns true if it is the report of the replica
  /// from which the agent normally reads; that ends the verification.
  [[nodiscard]] bool decide(const std::string& machine, const confirmer_list& present, instant now);
  [[nodiscard]] bool accept_silence(const statement& of_source, bool is_only_confirmer, instant now);
  [[nodiscard]] bool is_recent_enough(const statement& heard, instant now);
  /// Whether `time` has come. If not, schedules an `advance` for that time.
  [[nodiscard]] bool is_due(instant time, instant now);
  void request_live_agents(const confirmer_list& present, instant now, std::vector<outgoing>& messages);
  void ask(link_id link, std::vector<outgoing>& messages);

  agents::mirror& mirror_;
  const source_choice& replicas_;
  std::map<link_id, confirmer> confirmers_;
  /// For each replica that reaches different agents than the agent's source replica does: the XOR of the hashes of
  /// their two agent lists.
  confirmer_list differences_;
  instant list_request_at_{instant_never};
  instant list_request_latest_{instant_never};
  instant deadline_{instant_never};
};

}  // namespace muster::grid::services::agents
