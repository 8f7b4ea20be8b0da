#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "muster/actor/actor_ref.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/actor_meter.hpp"
#include "muster/actor/kernel/actor_object.hpp"
#include "muster/actor/kernel/admission_control.hpp"
#include "muster/actor/kernel/cell_list.hpp"
#include "muster/actor/kernel/inbox.hpp"
#include "muster/actor/kernel/lease.hpp"
#include "muster/actor/kernel/life_driver.hpp"
#include "muster/actor/kernel/mailbox.hpp"
#include "muster/actor/kernel/watcher_set.hpp"
#include "muster/actor/spawn_options.hpp"
#include "muster/base/event.hpp"

namespace muster {

namespace actor_kernel {

/// Creates a T and returns it as a pointer to Base. `make_unique` would instantiate a `unique_ptr` for every T, and
/// those instantiations would take a third of the compile time of code that spawns actors.
template <typename Base, typename T, typename... Args>
[[nodiscard]] std::unique_ptr<Base> make_as(Args&&... args) {
  return std::unique_ptr<Base>{new T(std::forward<Args>(args)...)};
}
template <typename Envelope, typename... Args>
[[nodiscard]] std::unique_ptr<envelope> make_envelope(Args&&... args) {
  return make_as<envelope, Envelope>(std::forward<Args>(args)...);
}

/// The kernel's object for one actor: it owns the mailbox and runs the turns. Its parts in kernel/ do the rest:
/// `life_driver` starts, restarts and stops the actor, `actor_object` owns the user's object, and `admission_control`
/// admits messages. `typed_cell` adds what depends on the message type.
///
/// A *turn* is one call of `run`, which handles a batch of messages. `mailbox` ensures that one turn runs at a time.
/// The actor system keeps the cell alive until the actor has stopped, so the executor needs no reference of its own.
/// The mailbox holds *envelopes*. Each contains a message or a *signal*: an internal notice, such as a stop request.
class cell : public ref_target, public runnable, public short_lived {
 public:
  enum class level : std::uint8_t {
    user,    ///< /user/...
    system,  ///< /system/...
    child,   ///< a child of another actor
  };
  struct init_args {
    std::shared_ptr<kernel_state> kernel;
    boost::intrusive_ptr<cell> parent;  ///< null unless this actor is a child
    level tree_level{level::user};
    std::string path;
    actor_incarnation incarnation;
    spawn_options options;
    std::string_view actor_type;                 ///< the name of the actor's class, for the log
    std::shared_ptr<const lease> run_lease{};    ///< the actor stops when this expires; may be null
    std::unique_ptr<handoff_hooks> rules{};      ///< hooks for an actor that can move between nodes; may be null
    std::shared_ptr<handler_history> history{};  ///< handler times shared by one entity kind; otherwise null
    work_metrics* metrics{nullptr};              ///< the actor's metrics, or null; see `actor_meter`
  };

  ~cell() override;

  // The `ref_target` interface. Any thread may call these functions.
  [[nodiscard]] actor_node node() const final;
  [[nodiscard]] const kernel_state& kernel() const noexcept final { return *kernel_; }
  [[nodiscard]] bool is_stopped() const noexcept final { return mailbox_.closed(); }
  [[nodiscard]] tell_outcome offer_undecoded(std::unique_ptr<undecoded_message>& message, cell& spare) final;
  [[nodiscard]] ref_target_ptr mailbox_owner() final { return this; }
  [[nodiscard]] std::optional<wait_key> backpressure() const final;
  [[nodiscard]] std::string_view measured_key() const noexcept final;
  void add_watcher(const ref_target_ptr& watcher) final;
  void remove_watcher(const ref_target_ptr& watcher) final;
  void handle_stop(stop_when stop_mode) final;
  void handle_terminated(const ref_target_ptr& stopped) final;
  void handle_timer(std::uint64_t number) final;

  /// Queues a signal, even if the mailbox is full. A closed mailbox drops the signal. Any thread may call this.
  void signal(std::unique_ptr<envelope> item);
  /// Queues a message that is already in an envelope. The cell takes ownership of `item` only if the outcome is
  /// `accepted`. It makes no dead letter, and runs no user code. Any thread may call this.
  [[nodiscard]] tell_outcome offer(envelope& item);
  /// True if the actor has queued messages, or a turn that is running or scheduled. Suspended coroutines do not count.
  /// Any thread may call this.
  [[nodiscard]] bool is_busy() const noexcept { return !mailbox_.is_idle(); }

  [[nodiscard]] life_driver& life() noexcept { return life_; }
  [[nodiscard]] const life_driver& life() const noexcept { return life_; }
  [[nodiscard]] actor_kernel::actor_object& actor_object() noexcept { return actor_object_; }
  [[nodiscard]] const actor_kernel::actor_object& actor_object() const noexcept { return actor_object_; }
  [[nodiscard]] actor_kernel::admission_control& admission() noexcept { return admission_; }
  [[nodiscard]] actor_meter& meter() noexcept { return admission_.meter(); }
  [[nodiscard]] actor_totals& totals() noexcept { return totals_; }
  /// The number of queued messages, for an actor that has metrics. Any thread may call this.
  [[nodiscard]] std::uint64_t measured_backlog() const noexcept;
  /// True if the caller of `spawn` chose the name. Only such names are checked for duplicates; generated names are
  /// unique.
  [[nodiscard]] bool has_chosen_name() const noexcept { return has_chosen_name_; }
  [[nodiscard]] level tree_level() const noexcept { return tree_level_; }
  [[nodiscard]] const std::shared_ptr<kernel_state>& shared_kernel() const noexcept { return kernel_; }
  [[nodiscard]] actor_executor& executor() const noexcept { return executor_; }
  [[nodiscard]] instant now() const { return executor_.now(); }
  /// Writes to the actor system's log.
  void write(const event& entry) const;

  // --- the turn ---

  void run() noexcept final;
  /// True if the current turn runs inline: on the sender's thread, inside `tell`.
  [[nodiscard]] bool is_running_inline() const noexcept { return can_run_inline() && executor_.is_running_inline(); }
  /// The actor whose turn runs on this thread, or 0.
  [[nodiscard]] static actor_incarnation running_here() noexcept;
  /// Throws `refused` unless this actor's turn runs on this thread.
  void check_in_turn() const;
  [[nodiscard]] work_context& work() noexcept { return work_; }
  /// Requests one call of the instance's `on_drained`, when the mailbox is empty. A busy actor's mailbox may never be
  /// empty, so the call comes after `on_drained_messages_max` messages at the latest.
  void call_when_drained() noexcept {
    if (on_drained_countdown_ == 0) on_drained_countdown_ = on_drained_messages_max;
  }
  /// Decodes a remote message and sends it to `receiver`. If the receiver is this actor, the decoded message is handled
  /// next, so it keeps its place in the mailbox. Returns why decoding failed, or an empty string.
  std::string decode_in_turn(undecoded_message& message, ref_target& receiver) noexcept;

 protected:
  explicit cell(init_args&& args);

  /// Queues a message. Any thread may call this. If the mailbox is full, the arguments are not moved from.
  template <typename Envelope, typename... Args>
  [[nodiscard]] tell_outcome post(const message_type& type, send_mode mode, Args&&... args) {
    if (!admission_.take_place() && !is_decoding_here()) return admission_.refuse_full(type, mode.refusal);
    return push(make_envelope<Envelope>(std::forward<Args>(args)...), mode);
  }
  /// Queues a message that has been counted with `admission_control::take_place`.
  [[nodiscard]] tell_outcome push(std::unique_ptr<envelope> item, send_mode mode);
  void publish_unhandled(const message_type& type);

 private:
  friend class cell_list;
  friend class actor_kernel::actor_object;
  friend class life_driver;

  static constexpr std::uint32_t on_drained_messages_max = 1000;

  // `typed_cell` implements the following functions, which are called during a turn. Unless marked `noexcept`, they
  // propagate exceptions from user code.
  virtual void make_instance() = 0;  ///< constructs the user's object and calls its `on_start`
  virtual void call_on_stop() = 0;
  virtual void call_on_drained() = 0;
  virtual void call_on_terminated(terminated notice) = 0;
  /// Drops the constructor arguments that were kept for restarts. They may hold a ref to this actor, which would form a
  /// reference cycle.
  virtual void drop_factory() noexcept = 0;

  /// Like `mailbox::push`, but puts the envelope straight into the inbox of an idle actor.
  [[nodiscard]] mailbox::push_result enqueue(envelope& item) noexcept;
  [[nodiscard]] bool is_decoding_here() const noexcept;
  /// Calls the actor's `on_drained`, unless the actor is waiting for its coroutines or is not running. Returns true if
  /// it made the call.
  bool notify_drained() noexcept;
  /// True if the actor is neither starting nor stopping, has no lease and uses no coroutines, and the next message (if
  /// any) may be handled inside `tell`.
  [[nodiscard]] bool may_run_on_sender() noexcept;

  const std::shared_ptr<kernel_state> kernel_;
  actor_executor& executor_;
  const std::size_t batch_max_;
  const level tree_level_;
  const bool has_chosen_name_;

  // The following members are ordered to avoid false sharing. Senders read the first group and write to `mailbox_`,
  // while the actor's turn writes to the last group. Seldom-used members lie in between, to separate their cache lines.

  // Any thread may use these members.
  std::atomic<const void*> decoding_thread_{nullptr};  // set during `decode_in_turn`
  actor_kernel::admission_control admission_;

  life_driver life_;
  // Used by the parent's turns or, for a top-level system actor, under the lock of the shutdown's progress.
  cell_list::links siblings_;
  mailbox mailbox_;
  watcher_set watchers_;

  // The following members are used mostly by the thread that runs the actor's turn.
  actor_totals totals_;
  inbox inbox_;
  work_context work_;
  actor_kernel::actor_object actor_object_;
  std::uint32_t on_drained_countdown_{0};  // messages left until `on_drained` must be called; 0: not requested
};

}  // namespace actor_kernel
}  // namespace muster
