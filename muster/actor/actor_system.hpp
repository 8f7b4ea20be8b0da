#pragma once

#include <cstddef>
// tidy: allow, because `actor_system::ask` returns a future. Only its caller waits on it, never this library.
#include <future>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "muster/actor/actor.hpp"
#include "muster/actor/dead_letters.hpp"
#include "muster/actor/executor.hpp"
#include "muster/actor/kernel/callback_answer.hpp"
#include "muster/actor/kernel/stopped_target.hpp"
#include "muster/actor/remote.hpp"
#include "muster/actor/trace_hooks.hpp"
#include "muster/base/build_flags.hpp"
#include "muster/base/event.hpp"
#include "muster/base/instant.hpp"
#include "muster/base/result.hpp"
#include "muster/base/standard_error_log.hpp"

namespace muster {

namespace actor_kernel {

/// Passes the result of an ask to a `std::future`, for a caller that is not an actor.
template <typename Reply>
struct future_answer {
  std::promise<result<Reply>> promise;
  void operator()(result<Reply> answer) { promise.set_value(std::move(answer)); }
};

}  // namespace actor_kernel

struct actor_system_options {
  /// The executor, such as `os::actor_pool`. Required. Several systems may share one.
  std::shared_ptr<actor_executor> runs_on{};
  /// The log, which must outlive the system. One thread at a time writes to it. That thread holds no lock, so the log
  /// may block or send messages to actors. The default writes warnings to standard error; null turns logging off.
  event_log* log{&standard_error_log()};
  /// The identity of this process. The default is the system's name, with incarnation 0.
  actor_node node{};
  /// The most messages that an actor handles before it yields its thread to other actors.
  std::size_t batch_max{64};
  /// How long the destructor waits for the actors to stop.
  duration shutdown_timeout{std::chrono::seconds{10}};
  /// The most dead letters that are logged in each `dead_letter_window`.
  std::size_t dead_letter_lines_max{10};
  duration dead_letter_window{std::chrono::seconds{10}};
  /// Callbacks for the start and the end of each handler whose message has a trace.
  trace_hooks hooks{};
};

/// Runs the actors of one process. Any thread may use it.
///
///     muster::actor_system system{"shop", {.runs_on = *muster::os::actor_pool::make({})}};
///     auto api = system.spawn<api_actor>("api");    // at /user/api
///     api.tell(api_message{"/index"});
class actor_system : public actor_kernel::spawning<actor_system> {
 public:
  /// Throws `refused` if the name or an option is invalid.
  actor_system(std::string name, const actor_system_options& options);
  /// Calls `shutdown` with `shutdown_timeout`. Destroying a running system on a thread of its pool aborts the
  /// process. Does nothing during a call of `std::exit` by a handler, or in the child of a `fork`.
  ~actor_system();
  actor_system(const actor_system&) = delete;
  actor_system& operator=(const actor_system&) = delete;

  /// Starts an actor at `/system/NAME`, whereas `spawn` uses `/user/NAME`. System actors stop after all others, newest
  /// first.
  template <typename T, typename... Args>
  auto spawn_system(const spawn_options& options, Args&&... args) {
    return value_of(try_spawn_system<T>(options, std::forward<Args>(args)...));
  }
  template <typename T, typename... Args>
  auto spawn_system(std::string_view name, Args&&... args) {
    return spawn_system<T>(spawn_options{.name = std::string{name}}, std::forward<Args>(args)...);
  }
  template <typename T, typename... Args>
  [[nodiscard]] auto try_spawn_system(const spawn_options& options, Args&&... args) {
    return start<T>(actor_kernel::spawn_location{.kernel = kernel_, .tree_level = actor_kernel::cell::level::system},
                    options, std::forward<Args>(args)...);
  }

  /// Asks an actor to stop. Its children stop first, and its watchers then get `terminated`. Does nothing if it has
  /// already stopped.
  void stop(const any_ref& target, stop_when stop_mode = stop_when::drained) const {
    if (target) actor_kernel::refs::target(target)->handle_stop(stop_mode);
  }

  /// Sends `make_request(reply_to)` to `target` from outside any actor. `reply_to` is a temporary ref for the answer.
  /// The future holds the first answer or one of the errors listed at `actor_context::ask`. An actor should call that
  /// function instead of waiting on a future.
  template <typename Reply, typename Request, typename MakeRequest>
  [[nodiscard]] std::future<result<Reply>> ask(const actor_ref<Request>& target, MakeRequest&& make_request,
                                               any_duration timeout) {
    actor_kernel::future_answer<Reply> answer;
    auto future = answer.promise.get_future();
    actor_kernel::ask<Reply>(kernel_, target, std::forward<MakeRequest>(make_request), timeout, std::move(answer));
    return future;
  }
  /// Sends a request that declares a `reply` type or has a `reply_to` member, which this function sets.
  template <typename Target, actor_kernel::askable Request>
  [[nodiscard]] std::future<result<actor_kernel::answer_type<Request>>> ask(
      const actor_ref<Target>& target, Request request, any_duration timeout = default_ask_timeout) {
    actor_kernel::future_answer<actor_kernel::answer_type<Request>> answer;
    auto future = answer.promise.get_future();
    actor_kernel::ask_request(kernel_, target, std::move(request), timeout, std::move(answer));
    return future;
  }

  /// Like the overload above, but for a program with its own event loop. Calls `on_reply(result<Reply>)` exactly once,
  /// on a thread of the pool. During shutdown, the callback may run on any thread, even inside this call.
  template <typename Target, actor_kernel::askable Request, typename OnReply>
  void ask(const actor_ref<Target>& target, Request request, any_duration timeout, OnReply on_reply) {
    actor_kernel::ask_request(kernel_, target, std::move(request), timeout,
                              actor_kernel::callback_answer<OnReply>{kernel_, std::move(on_reply)});
  }
  /// Like the two overloads above, but the request carries `trace` instead of `current_trace()`.
  template <typename Target, actor_kernel::askable Request, typename... Rest>
  auto ask(const std::optional<trace_context>& trace, const actor_ref<Target>& target, Request request,
           Rest&&... rest) {
    const trace_scope traced{trace};
    return ask(target, std::move(request), std::forward<Rest>(rest)...);
  }
  template <typename Target, actor_kernel::one_way_message<Target> Message, typename... Rest,
            deletion_reason Why = actor_kernel::no_reply>
  void ask(const actor_ref<Target>&, const Message&, const Rest&...) = delete;  // the message has no `reply` type

  [[nodiscard]] const std::string& name() const noexcept;
  [[nodiscard]] instant now() const;
  [[nodiscard]] muster::dead_letters& dead_letters() noexcept;
  /// Writes to the system's log. Do not call it after shutdown.
  void write(const event& entry);
  [[nodiscard]] std::size_t actor_count() const;

  /// Returns the actor that is currently at this path, or a null ref.
  [[nodiscard]] any_ref find(std::string_view path) const;
  /// True if the actor belongs to this system, even if it has stopped.
  [[nodiscard]] bool owns(const any_ref& ref) const noexcept {
    const auto& target = actor_kernel::refs::target(ref);
    return target && !target->is_remote() && &target->kernel() == kernel_.get();
  }

  // --- for the cluster layer ---

  [[nodiscard]] actor_node node() const;
  /// Changes the identity of this process. Existing local refs stay valid; their addresses name the new node.
  void set_node(actor_node node);
  /// Sets the object that carries messages to other nodes, or null for none. The system releases it at shutdown.
  void set_route(std::shared_ptr<remote_route> route);
  /// Returns the ref for an address on this node. If no such actor is alive, returns a ref to a stopped actor. Fails
  /// with `invalid_argument` for another node's address, and with `incompatible` if the actor does not accept M.
  template <typename M>
  [[nodiscard]] result<actor_ref<M>> resolve(const actor_address& address) const;
  /// Like `resolve<M>`, but returns an untyped ref.
  [[nodiscard]] result<any_ref> resolve(const actor_address& address) const;
  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& kernel() const noexcept { return kernel_; }
  /// Another name for `kernel()`.
  [[nodiscard]] const std::shared_ptr<actor_kernel::kernel_state>& core() const noexcept { return kernel_; }

  // --- shutdown ---

  /// Starts the shutdown and returns immediately. Its phases are:
  /// 1. Run the steps from `service_host::before_leaving`. Then, in a cluster, remove this node's actors from the
  ///    receptionist. Wait until other nodes stop sending, but at most for `cluster::options::drain_timeout`.
  /// 2. Let the actors finish their open requests and asks, and the messages that follow from them. This takes at most
  ///    80% of the timeout, and half of it for work that only waits. Requests of other nodes are refused meanwhile.
  /// 3. Stop the actors below /user, each after its queued messages and its children. From this phase on, actors can
  ///    still spawn children, but no top-level actor can be spawned.
  /// 4. Stop the actors below /system, one at a time.
  void begin_shutdown();
  [[nodiscard]] bool has_stopped() const noexcept;
  /// Starts the shutdown and waits up to `timeout`. For the first 90% of that time, actors may handle their queued
  /// messages; then they only finish their current message. If actors are still busy at the timeout, fails with
  /// a `timed_out` error that names them. Those actors get no more messages, but their threads cannot be interrupted.
  /// On a thread of the system's pool or in a step of the shutdown, it starts the shutdown and fails at once.
  [[nodiscard]] result<void> shutdown(any_duration timeout);

  /// Internal: tells `spawn` to create actors below /user.
  [[nodiscard]] actor_kernel::spawn_location here() const;

 private:
  [[nodiscard]] result<actor_kernel::ref_target_ptr> find_on_this_node(const actor_address& address) const;
  [[nodiscard]] static std::unexpected<error> wrong_type(const actor_address& address,
                                                         const actor_kernel::message_type& type);

  // Declared before `kernel_`, so that the executor is destroyed after the kernel that uses it.
  const std::shared_ptr<actor_executor> executor_;
  const std::shared_ptr<actor_kernel::kernel_state> kernel_;
};

template <typename M>
result<actor_ref<M>> actor_system::resolve(const actor_address& address) const {
  using actor_kernel::refs;
  using actor_kernel::typed_stopped_target;
  auto target = find_on_this_node(address);
  if (!target) return fail(std::move(target).error());
  if (*target == nullptr) {
    return refs::typed<M>(actor_kernel::ref_target_ptr{new typed_stopped_target<M>{kernel_, address}},
                          &typed_stopped_target<M>::template accept<M>);
  }
  const auto accept_message = actor_kernel::acceptor_of<M>(**target);
  if (accept_message == nullptr) return wrong_type(address, actor_kernel::type_of<M>);
  return refs::typed<M>(*std::move(target), accept_message);
}

}  // namespace muster
