#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "muster/grid/services/agents/mirror.hpp"
#include "muster/grid/services/agents/source_choice.hpp"

namespace muster::agents {

/// Checks with other replicas before an agent treats a machine as failed. A machine that is being verified in this way
/// is *in doubt*; see `mirror`. This class queries each *witness*, a replica that could be the agent's source, and puts
/// the newest state from any witness that still reaches the machine into the mirror. Sans-IO, and owned by one strand.
///
/// A source sends nothing about a machine that it has removed or never seen. So if a witness and the source reach
/// different agents, both are asked for their *rolls*, the lists of those agents. The machines that the source lacks
/// are then in doubt too.
class inquiries {
 public:
  inquiries(agents::mirror& mirror, const source_choice& replicas) : mirror_{mirror}, replicas_{replicas} {}

  void handle(link_id link, testimony given, instant now);
  void handle(link_id link, const roll& given);

  /// Changes the mirror, and returns the messages for the replicas. Call it after `source_choice::advance`.
  [[nodiscard]] std::vector<outgoing> advance(instant now);
  [[nodiscard]] instant next_deadline() const noexcept { return deadline_; }

 private:
  using witness_list = std::map<link_id, std::uint64_t>;
  struct statement {
    machine_picture picture{};
    instant since{};  ///< when the machine's liveness (`hearing`) or incarnation last changed
    bool is_shown{false};
  };
  struct witness {
    std::set<std::string> asked{};
    std::map<std::string, statement> statements{};
    /// The agents that this witness reaches; kept until the source's list arrives.
    std::optional<std::set<std::string>> heard{};
  };

  /// Chooses which replica's report about `machine` the mirror shows. Returns true if the source's report was accepted,
  /// which ends the inquiry.
  [[nodiscard]] bool decide(const std::string& machine, const witness_list& present, instant now);
  [[nodiscard]] bool accept_silence(const statement& of_source, bool is_only_witness, instant now);
  [[nodiscard]] bool is_recent_enough(const statement& heard, instant now);
  /// Whether `time` has come. If not, schedules an `advance` for that time.
  [[nodiscard]] bool is_due(instant time, instant now);
  void call_rolls(const witness_list& present, instant now, std::vector<outgoing>& messages);
  void ask(link_id link, std::vector<outgoing>& messages);

  agents::mirror& mirror_;
  const source_choice& replicas_;
  std::map<link_id, witness> witnesses_;
  witness_list differences_;  ///< the XOR of each witness's digest with the source's, where they differ
  instant roll_call_at_{instant_never};
  instant roll_call_latest_{instant_never};
  instant deadline_{instant_never};
};

}  // namespace muster::agents
