#include "muster/grid/local_locator/server.hpp"

#include <atomic>
#include <chrono>
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include "muster/grid/ice/locate/byte_servant.hpp"
#include "muster/grid/ice/locate/encoded_proxies.hpp"
#include "muster/grid/ice/locate/registry_alias.hpp"
#include "muster/grid/local_locator/answer_table.hpp"
#include "muster/grid/local_locator/listener.hpp"
#include "muster/grid/local_locator/own_servers.hpp"
#include "muster/grid/local_locator/replica_pool.hpp"
#include "muster/grid/locator/replies.hpp"
#include "muster/grid/node/processes/state_file.hpp"
#include "muster/ice/base/exceptions.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::grid::local_locator {
namespace {

constexpr duration answers_save_interval = std::chrono::seconds{10};
/// How long a shutdown waits for the clients to close their connections.
constexpr duration close_wait_max = std::chrono::milliseconds{250};

/// The error for an attempt to create a session. `icegridadmin` tries to log in at the local locator when it cannot
/// reach the master.
constexpr const char* no_sessions =
    "the client could not reach the master, and tried to log in at an agent's local locator, which has no sessions; if "
    "the grid uses TLS, add --Ice.Plugin.IceSSL=IceSSL:createIceSSL --IceSSL.CAs=FILE with the grid's ca.pem, and give "
    "a token as the password; if the master is down, add -r with the name of a replica";

bool is_for_adapter(const ice_request& request) {
  return request.target.name == "Locator" && request.operation == "findAdapterById";
}

/// Builds the request that serves as the cache key of a well-known object of this node.
ice_request request_for(catalog::identity_view object) {
  ice_request request{.target = {"Locator", ""}, .operation = "findObjectById"};
  const auto start = locator::begin_encapsulation(request.params, locator::encoding::v1_1);
  locator::append_string(request.params, object.name);
  locator::append_string(request.params, object.category);
  locator::end_encapsulation(request.params, start);
  return request;
}

class threaded_server final : public server {
 public:
  threaded_server(options settings, event_log& log)
      : options_{std::move(settings)}, log_{log}, answers_{load(answers_file_)}, own_objects_{load(objects_file_)} {}
  ~threaded_server() override {
    daemon::passed_sockets unused;
    threaded_server::stop(unused);
  }

  result<void> open(daemon::passed_sockets& inherited) {
    auto opened = listen(options_.wanted, options_.directory / "locator-port", inherited, log_);
    if (!opened) return fail(opened.error());
    const auto& host = options_.wanted.host;
    proxy_ = fmt::format("{}/Locator:tcp -h {} -p {}", options_.instance_name,
                         host.contains(':') ? '"' + host + '"' : host, opened->port);
    port_.emplace(context_, std::move(opened->streams), std::bind_front(&threaded_server::take, this), log_);
    return {};
  }

  [[nodiscard]] const std::string& proxy() const noexcept override { return proxy_; }

  void start(const Ice::CommunicatorPtr& communicator, ports dependencies) override {
    own_proxy_ = ice::to_encoded(communicator->stringToProxy(proxy_)->ice_secure(false));
    servers_.emplace(std::move(dependencies.node), options_.checks_callers, inbox_, slow_work_, log_);
    replicas_.emplace(
        context_, inbox_,
        replica_pool::ports{std::move(dependencies.replicas), std::bind_front(&threaded_server::take_answer, this),
                            std::bind_front(&threaded_server::answer_alone, this)});
    keep_saving();
    thread_ = os::start_thread("locator", [this] { context_.run(); });
  }

  void note_objects(std::vector<catalog::encoded_proxy> objects) override {
    inbox_->post([this, objects = std::move(objects)] {
      for (const auto& object : objects) {
        ice_answer answer;
        locator::append_proxy_reply(locator::encoding::v1_1, object.content(), answer.body);
        own_objects_.note(request_for(object.view().identity), answer);
      }
      save(own_objects_, objects_file_);
    });
  }

  void stop(daemon::passed_sockets& out) override {
    if (!port_ || has_stopped_.exchange(true)) return;
    if (!thread_.joinable()) {
      inbox_->close();
      return out.add(port_->close());
    }
    inbox_->post([this, &out] {
      out.add(port_->close());
      await_clients(os::now() + close_wait_max);
    });
    thread_.join();
    inbox_->close();
    follow(options_.grid()->database);
    save(answers_, answers_file_);
    slow_work_.stop();
  }

 private:
  /// Loads a cache file. If the node belongs to no grid, the file is left over from a former grid, and is removed.
  [[nodiscard]] node::envelope::opened load(const node::processes::state_file& file) const {
    if (database_.is_none()) file.remove();
    return file.load(log_).value_or(node::envelope::opened{});
  }

  /// Saves the table if it has changed. Ignores write errors, because the cached answers are only a fallback.
  void save(answer_table& table, const node::processes::state_file& file) {
    if (table.has_changed()) slow_work_.post([&file, content = table.encode()] { (void)file.save(content); });
  }

  void keep_saving() {
    follow(options_.grid()->database);
    save(answers_, answers_file_);
    save(own_objects_, objects_file_);
    timer_.expires_after(answers_save_interval);
    timer_.async_wait([this](boost::system::error_code was_cancelled) {
      if (!was_cancelled && !has_stopped_) keep_saving();
    });
  }

  /// Waits until the clients have closed their connections. If this side closed a socket with unread bytes, the
  /// connection would be reset, and the client might miss Ice's close message.
  void await_clients(instant deadline) {
    timer_.expires_after(std::chrono::milliseconds{2});
    timer_.async_wait([this, deadline](boost::system::error_code) {
      port_->has_connections() && os::now() < deadline ? await_clients(deadline) : context_.stop();
    });
  }

  void take(const call_pointer& call) {
    const auto& request = call->request;
    const auto* types = types_of(request);
    if (request.target.name == ice::registry_alias) return call->answer(ice_answer::failure(no_sessions));
    if (types == nullptr) return call->answer({reply_status::no_object});
    try {
      if (ice_answer answer; types->answer(request.operation, request.params, answer.body)) return call->answer(answer);
      if (const auto name = own_object_for(request); !name.empty()) return answer_with_own(*call, name);
    } catch (const Ice::LocalException&) {
      return call->answer(
          ice_answer::failure(muster::ice::to_text(std::current_exception()), reply_status::local_exception));
    }
    if (request.target.name == "Locator" || request.target.name == "Query") return look_up(call);
    const bool registers =
        request.target.name == "LocatorRegistry" &&
        (request.operation == "setAdapterDirectProxy" || request.operation == "setServerProcessProxy" ||
         request.operation == "setReplicatedAdapterDirectProxy");
    if (!registers) return call->answer({reply_status::no_operation});
    servers_->take_registration(call, [this, call] { replicas_->pass_on(call); });
  }

  void look_up(const call_pointer& call) {
    const auto grid = options_.grid();
    follow(grid->database);
    if (!grid->hears_only_stale()) return replicas_->pass_on(call);
    if (answer_for_own_object(*call)) return;
    const auto pass_on = [this, call] { replicas_->pass_on(call); };
    is_for_adapter(call->request) ? servers_->locate(call, own_servers::search::with_activation, pass_on) : pass_on();
  }

  /// Clears the cache when the id of the grid's database changes, because answers from a former grid are worse than
  /// none.
  void follow(const uuid& database) {
    const auto former = std::exchange(database_, database);
    if (former != database && !former.is_none()) answers_.clear();
  }

  [[nodiscard]] const ice::object_types* types_of(const ice_request& request) const {
    static const ice::object_types finder{"::Ice::LocatorFinder"};
    if (!request.facet.empty()) return nullptr;
    if (request.target == Ice::Identity{"LocatorFinder", "Ice"}) return &finder;
    return types_of(catalog::view_of(request.target));
  }

  [[nodiscard]] const ice::object_types* types_of(catalog::identity_view id) const {
    static const std::map<std::string_view, ice::object_types> by_name{
        {"Locator", ice::object_types{"::IceGrid::Locator", {"::Ice::Locator"}}},
        {"LocatorRegistry", ice::object_types{"::Ice::LocatorRegistry"}},
        {"Query", ice::object_types{"::IceGrid::Query"}}};
    const auto found = by_name.find(id.name);
    return id.category == options_.instance_name && found != by_name.end() ? &found->second : nullptr;
  }

  /// If the request asks for one of this locator's own objects, returns that object's name. Otherwise empty.
  [[nodiscard]] std::string_view own_object_for(const ice_request& request) const {
    const auto& name = request.target.name;
    if (name == "LocatorFinder" && request.operation == "getLocator") return "Locator";
    if (name == "Locator" && request.operation == "getRegistry") return "LocatorRegistry";
    if (name == "Locator" && request.operation == "getLocalQuery") return "Query";
    if ((name != "Locator" && name != "Query") || request.operation != "findObjectById") return {};
    const auto wanted = ice::unwrap(locator::read_identity(request.params)).params;
    return types_of(wanted) != nullptr ? wanted.name : std::string_view{};
  }

  void answer_with_own(ice_call& call, std::string_view name) const {
    const auto& params = call.request.params;
    const auto version = call.request.operation == "findObjectById"
                             ? ice::unwrap(locator::read_identity(params)).version
                             : ice::unwrap(locator::read_no_params(params)).version;
    ice_answer answer;
    locator::append_proxy_reply(version, own_proxy_.with_identity({name, options_.instance_name}).content(),
                                answer.body);
    call.answer(answer);
  }

  void take_answer(const call_pointer& call, const ice_answer& answer) {
    if (answer.status == reply_status::unknown_exception && options_.grid()->hears_only_stale()) {
      if (const auto* known = answers_.find(call->request)) return call->answer({reply_status::ok, *known});
    }
    answers_.note(call->request, answer);
    if (call->request.operation == "findObjectById") {
      // Also update the cache of this node's own objects, because the object may have been removed, or moved to another
      // node.
      const auto stored = locator::read_identity(call->request.params).transform([](const auto& asked) {
        return request_for(asked.params);
      });
      if (stored && own_objects_.find(*stored) != nullptr) own_objects_.note(*stored, answer);
    }
    constexpr std::size_t null_reply_bytes = locator::encapsulation_header_bytes + sizeof locator::null_proxy;
    if (!is_for_adapter(call->request)) return call->answer(answer);
    if (answer.body.size() != null_reply_bytes) return servers_->relay(call, answer, options_.advertised_address);
    // The replica has answered with a null proxy. Check this node's servers too, because the replica may not know yet
    // of an adapter that has just registered here.
    servers_->locate(call, own_servers::search::active_adapter, [call, answer] { call->answer(answer); });
  }

  /// Answers a request for a well-known object of this node's servers. Returns false for any other request.
  bool answer_for_own_object(ice_call& call) const {
    const auto asked = locator::read_identity(call.request.params);
    if (!asked || call.request.operation != "findObjectById") return false;
    const auto* stored = own_objects_.find(request_for(asked->params));
    const auto object = locator::read_proxy(stored != nullptr ? byte_view{*stored} : byte_view{});
    if (!object) return false;
    ice_answer answer;
    locator::append_proxy_reply(asked->version, object->params.content(), answer.body);
    call.answer(answer);
    return true;
  }

  void answer_alone(const call_pointer& call, bool is_last) {
    if (answer_for_own_object(*call)) return;
    const auto from_table = [this, call, is_last] {
      if (const auto* known = answers_.find(call->request)) return call->answer({reply_status::ok, *known});
      if (is_last) {
        call->answer(ice_answer::failure("this node reaches no replica, and has no cached answer; see the node's log"));
      }
    };
    is_for_adapter(call->request) ? servers_->locate(call, own_servers::search::with_activation, from_table)
                                  : from_table();
  }

  const options options_;
  event_log& log_;
  std::string proxy_;
  catalog::encoded_proxy own_proxy_;
  uuid database_{options_.grid()->database};  ///< the database from which `answers_` came
  const node::processes::state_file answers_file_{.path = options_.directory / "locator-answers",
                                                  .database = [this] { return options_.grid()->database; }};
  /// Caches the well-known objects of this node's servers. Unlike `answers_file_`, it stays valid if the node joins a
  /// new grid, because the servers may keep their objects there.
  const node::processes::state_file objects_file_{options_.directory / "locator-objects"};
  answer_table answers_;
  answer_table own_objects_;
  std::atomic<bool> has_stopped_{false};
  boost::asio::io_context context_{1};
  const std::shared_ptr<daemon::loop_inbox> inbox_{std::make_shared<daemon::loop_inbox>(context_)};
  boost::asio::steady_timer timer_{context_};
  os::strand slow_work_{{.name = "local locator"}};
  std::optional<ice_port> port_;
  std::optional<own_servers> servers_;
  std::optional<replica_pool> replicas_;
  std::thread thread_;
};

}  // namespace

result<std::unique_ptr<server>> server::open(const options& settings, daemon::passed_sockets& inherited,
                                             event_log& log) {
  auto out = std::make_unique<threaded_server>(settings, log);
  if (auto opened = out->open(inherited); !opened) return fail(opened.error());
  return out;
}

}  // namespace muster::grid::local_locator
