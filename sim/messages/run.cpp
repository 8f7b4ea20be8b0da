#include "sim/messages/run.hpp"

#include <deque>
#include <map>

#include "muster/actor/kernel/kernel_state.hpp"
#include "muster/message/inbound.hpp"
#include "sim/programs/run.hpp"

namespace muster::sim::messages {

struct numbered {
  static constexpr std::string_view message_name = "sim.messages.numbered";
  std::uint64_t stream{0};
  std::uint64_t number{0};
  std::string padding{};
};

namespace {

using programs::process;

/// The messages from one process to one actor.
struct message_stream {
  const process* sender{nullptr};
  actor_address to;
  std::uint64_t accepted{0};
  std::uint64_t handled{0};
  std::uint64_t last_handled{0};
  std::uint64_t refused{0};
  std::uint64_t unsure{0};  ///< the dead letters that say `may_have_arrived`
  /// A message that waits in the mailbox of an actor that stops is a dead letter of that actor's system.
  std::shared_ptr<actor_kernel::kernel_state> receiving_kernel{};
};

class message_workload final : public programs::workload {
 public:
  message_workload(programs::run_state& run, sabotage defect) : run_{run}, defect_{defect} {
    message::make_decodable<numbered>();
  }

  void start(process& started) override {
    const auto receive = [this](const numbered& arrived) { handle(arrived); };
    started.system->spawn<numbered>("wide", receive);
    started.system->spawn<numbered>({.name = "narrow", .mailbox = {.capacity = 2}}, receive);
    started.system->dead_letters().subscribe(started.system->spawn<dead_letter>(
        "letters", [this, &started](const dead_letter& letter) { handle(started, letter); }));
    kernels_[started.name] = started.system->kernel();
  }

  void act(process& host) override {
    const auto members = host.node->members();
    const actor_node& peer = members->members[run_.random.below(members->members.size())].node;
    if (peer == members->self) return;
    const char* const path = run_.random.chance(2, 3)   ? "/user/wide"
                             : run_.random.chance(3, 4) ? "/user/narrow"
                                                        : "/user/none";
    for (std::uint64_t count = 1 + run_.random.below(5); count > 0; --count) {
      send(stream_to(host, {peer, path, any_incarnation}), run_.random_padding());
    }
  }

  void probe(process& from) override {
    const auto members = from.node->members();
    for (const cluster::member& peer : members->members) {
      if (peer.node == members->self) continue;
      const std::size_t index = stream_to(from, {peer.node, "/user/wide", any_incarnation});
      send(index, /*padding=*/{});
      run_.clock.after(std::chrono::seconds{1}, [this, index, number = streams_[index].accepted] {
        if (streams_[index].last_handled >= number) return;
        run_.report_violation("a message to {} does not arrive in the recovered cluster", streams_[index].to);
      });
    }
  }

  void check_at_end() override {
    for (const message_stream& stream : streams_) {
      if (stream.sender->state != process::lifecycle::running) continue;
      const std::uint64_t discarded =
          stream.receiving_kernel->has_stopped()
              ? stream.receiving_kernel->dead_letter_sink().count(dead_letter_reason::stopped)
              : 0;
      if (stream.handled + stream.refused + stream.unsure + discarded >= stream.accepted) continue;
      run_.report_violation("of {} messages from {} to {}, {} were handled and {} reported; the rest have vanished",
                            stream.accepted, stream.sender->name, stream.to, stream.handled,
                            stream.refused + stream.unsure);
    }
  }

 private:
  std::size_t stream_to(const process& sender, const actor_address& to) {
    const auto [entry, is_new] = indexes_.try_emplace({&sender, to}, streams_.size());
    if (is_new) streams_.push_back({.sender = &sender, .to = to, .receiving_kernel = kernels_.at(to.node.name)});
    return entry->second;
  }

  void send(std::size_t index, std::string padding) {
    message_stream& stream = streams_[index];
    const auto target = message::remote_ref_of<numbered>(stream.sender->system->kernel(), stream.to);
    if (!target.try_tell({index, stream.accepted + 1, std::move(padding)})) return;
    run_.log.line(run_.clock.now(), stream.sender->name, "sends {} to {}", ++stream.accepted, stream.to);
  }

  void handle(const numbered& arrived) {
    message_stream& stream = streams_[arrived.stream];
    for (int times = defect_ == sabotage::handles_twice && run_.random.chance(1, 50) ? 2 : 1; times > 0; --times) {
      if (arrived.number <= stream.last_handled) {
        run_.report_violation("{} handles message {} after message {}", stream.to, arrived.number, stream.last_handled);
      }
      stream.last_handled = arrived.number;
    }
    ++stream.handled;
    ++run_.work_done;
    if (defect_ == sabotage::invents_letters) ++stream.refused;
    check_counts(stream);
  }

  void handle(const process& sender, const dead_letter& letter) {
    if (letter.type != numbered::message_name || !letter.to.is_remote() || defect_ == sabotage::hides_letters) return;
    run_.log.line(run_.clock.now(), sender.name, "has a dead letter for {}: {}", letter.to.address(),
                  to_string(letter.reason));
    message_stream& stream = streams_[indexes_.at({&sender, letter.to.address()})];
    ++(letter.reason == dead_letter_reason::may_have_arrived ? stream.unsure : stream.refused);
    check_counts(stream);
  }

  void check_counts(const message_stream& stream) {
    if (stream.refused + std::max(stream.handled, stream.unsure) <= stream.accepted) return;
    run_.report_violation("a message to {} is reported as refused, and also handled or reported again", stream.to);
  }

  programs::run_state& run_;
  const sabotage defect_;
  std::deque<message_stream> streams_;
  std::map<std::pair<const process*, actor_address>, std::size_t> indexes_;
  std::map<std::string, std::shared_ptr<actor_kernel::kernel_state>> kernels_;  // of the latest process of each name
};

}  // namespace

std::vector<std::string_view> sabotage_names() { return {"none", "hides_letters", "handles_twice", "invents_letters"}; }

run_outcome run_seed(std::uint64_t seed, const seed_options& options) {
  const auto defect = static_cast<sabotage>(options.defect);
  return programs::run_cluster(
      seed, options, [defect](programs::run_state& run) { return std::make_unique<message_workload>(run, defect); });
}

}  // namespace muster::sim::messages
