// Stores the record under one key in etcd, through etcd's JSON gateway. The gateway encodes keys and values as base64
// and 64-bit numbers as strings. It omits fields that are zero, false or empty.

#include <future>
#include <optional>
#include <system_error>
#include <utility>

#include <boost/crc.hpp>

#include "muster/arbiter/back_end.hpp"
#include "muster/arbiter/json_response.hpp"
#include "muster/arbiter/retry_policy.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/json_output.hpp"
#include "muster/os/clock.hpp"
#include "muster/os/thread_start.hpp"

namespace muster::arbiter {
namespace {

namespace json = boost::json;

constexpr unsigned too_many_requests = 429;

/// Builds the record for an etcd revision. A rebuilt etcd counts its revisions from 1 again, and may even have the old
/// cluster id. So a record's version includes a checksum of the value, and a write compares both revision and value.
stored_record at_revision(const std::string& revision, const std::string& value) {
  boost::crc_32_type checksum;
  checksum.process_bytes(value.data(), value.size());
  return {{fmt::format("{}-{:08x}", revision, checksum.checksum()), value}, revision};
}

class etcd_back_end final : public back_end {
 public:
  etcd_back_end(const options& settings, duration lease, http_client& client)
      : settings_{settings},
        key_{to_base64("/muster/" + settings.key)},
        client_{client},
        policy_{lease, settings.timeout} {}

  result<stored_record> read() override {
    const auto response = post_as_user("/v3/kv/range", {{"key", key_}});
    if (!response) return fail(response.error());
    if (response->at("/kvs/0").is_null()) return stored_record{};
    const auto revision = response->text_at("/kvs/0/mod_revision");
    const auto encoded = response->text_at("/kvs/0/value");
    const auto value = from_base64(encoded);
    const bool is_cut = encoded.size() % 4 != 0;  // etcd always pads base64, so another length means truncation
    if (revision.empty() || !value || is_cut) return response->failure("the record in etcd's answer is malformed");
    return at_revision(revision, *value);
  }

  result<stored_record> replace(const stored_record& current, const std::string& value) override {
    json::array conditions;
    const auto expect = [&](const char* target, const char* field, const std::string& expected) {
      conditions.push_back(json::object{{"key", key_}, {"target", target}, {"result", "EQUAL"}, {field, expected}});
    };
    // etcd would add a revision even for an unchanged value, so such a write gets conditions that contradict each
    // other. etcd checks its quota and the user's permission to write before it evaluates them.
    const bool exists = !current.content.version.empty();
    const bool is_unchanged = exists && value == current.content.value;
    if (!exists || is_unchanged) expect("CREATE", "create_revision", "0");
    if (exists) {
      expect("MOD", "mod_revision", current.precondition);
      expect("VALUE", "value", to_base64(current.content.value));
    }
    json::array writes;
    writes.push_back(json::object{{"request_put", json::object{{"key", key_}, {"value", to_base64(value)}}}});
    const auto response = post_as_user("/v3/kv/txn", {{"compare", conditions}, {"success", writes}});
    if (!response) return fail(response.error());
    if (is_unchanged) {
      if (auto found = read(); !found || found->content == current.content) return found;
    }
    if (response->at("/succeeded") != json::value(true)) {
      return fail(errc::conflict, "cannot write to the arbiter, because the record has changed since it was read");
    }
    return at_revision(response->text_at("/header/revision"), value);
  }

  duration take_retry_after() override { return std::exchange(retry_after_, {}); }

 private:
  struct login_outcome {
    result<http_response> incoming;
    duration elapsed;
  };

  [[nodiscard]] http_request make_request(const char* target, const json::object& body) const {
    // With this header, an etcd member that has no leader rejects the request at once instead of waiting.
    http_request outgoing{"POST", target, serialize_json(body), {{"Grpc-Metadata-Hasleader", "true"}}};
    if (token_ && !token_->empty()) outgoing.headers["Authorization"] = *token_;
    return outgoing;
  }

  /// Fails unless etcd has executed the request. `body` is the text of `response`.
  result<json_response> check(json_response response, std::string_view body) {
    retry_after_ = response.retry_after();
    if (response.is_success() && !response.text_at("/header/revision").empty()) return response;
    // Quote only etcd's own messages, so that the same fault always gives the same text. The gateway's messages may
    // contain a port number or a part of the request.
    if (const auto text = response.text_at("/message"); text.starts_with("etcdserver:")) return response.failure(text);
    if (body.starts_with("CommonName")) {
      return response.failure(
          "with authentication, etcd refuses a client certificate that has a common name; use one without a CN");
    }
    return response.failure(fmt::format("no valid answer from etcd; {}", etcd_gateway_advice));
  }

  /// Sends a request to etcd. After a failure that the login token may have caused, clears the token.
  result<json_response> post(const char* target, const json::object& body) {
    const instant sent_at = os::now();
    const auto incoming = client_.send(make_request(target, body), sent_at + settings_.timeout);
    if (!incoming) {
      const bool is_suspect = policy_.handle_no_answer(sent_at, os::now());
      if (is_suspect && incoming.error().code == errc::outcome_unknown) token_.reset();
      return fail(incoming.error());
    }
    json_response response{*incoming};
    if (response.is_success() || response.status() == too_many_requests) {
      policy_.handle_answer();
    } else if (!response.is_outage() || policy_.handle_no_answer(sent_at, os::now())) {
      // A token becomes invalid when it expires, etcd restarts or permissions change. Each case has a different HTTP
      // status, so drop the token after any such error.
      token_.reset();
    }
    return check(std::move(response), incoming->body);
  }

  result<json_response> post_as_user(const char* target, const json::object& body) {
    if (settings_.user.empty()) return post(target, body);
    // Collect the result of a login that has finished since the last call. Ignore a failure, which may be stale.
    if (login_.valid() && login_ends_within({})) (void)finish_login();
    if (token_) {
      auto response = post(target, body);
      if (token_ || response.error().code == errc::outcome_unknown) return response;
    }
    if (const auto login = log_in(); !login) return fail(errc::unavailable, "{}", login.error().message);
    return post(target, body);
  }

  /// Waits for a login until the timeout, so that a silent etcd member does not delay trying the other members. A
  /// slower login continues in the background and a later call uses it, so etcd's work is not wasted.
  result<void> log_in() {
    if (!login_.valid()) {
      if (auto started = start_login(); !started) return started;
    }
    if (login_ends_within(settings_.timeout)) return finish_login();
    return fail(errc::unavailable, "{}", std::make_error_code(std::errc::timed_out).message());
  }

  result<void> start_login() {
    const auto password = read_line_file(settings_.password_file, "password");
    if (!password) return fail(password.error());
    const auto outgoing = make_request("/v3/auth/authenticate", {{"name", settings_.user}, {"password", *password}});
    try {
      login_ = os::start_call("etcd login", [&client = client_, outgoing, timeout = policy_.login_timeout()] {
        const instant sent_at = os::now();
        auto incoming = client.send(outgoing, sent_at + timeout);
        return login_outcome{std::move(incoming), os::now() - sent_at};
      });
    } catch (const refused& failure) {
      return fail(errc::unavailable, "{}", failure.what());
    }
    return {};
  }

  [[nodiscard]] bool login_ends_within(duration time) const {
    return login_.wait_for(time) == std::future_status::ready;
  }

  result<void> finish_login() {
    const auto [incoming, elapsed] = login_.get();
    const bool is_unanswered = !incoming && incoming.error().code == errc::outcome_unknown;
    policy_.handle_login_end(is_unanswered ? elapsed : duration::zero());
    if (!incoming) return fail(incoming.error());
    json_response answer{*incoming};
    // Continue without a token, as etcdctl does. The first request that etcd rejects then causes another login.
    if (answer.text_at("/message") == "etcdserver: authentication is not enabled") {
      token_ = "";
      return {};
    }
    const auto response = check(std::move(answer), incoming->body);
    if (!response) return fail(response.error());
    auto token = response->text_at("/token");
    if (token.empty() || token.find_first_of("\r\n") != std::string::npos) {
      return response->failure("etcd's answer to the login contains no valid token");
    }
    token_ = std::move(token);
    return {};
  }

  const options settings_;
  const std::string key_;  ///< the record's key, encoded as base64
  http_client& client_;
  login_policy policy_;
  std::optional<std::string> token_;  ///< null until a login; empty while etcd has no authentication
  duration retry_after_{};
  /// The pending login. While this future is valid, there is no token, and only the login's thread uses `client_`.
  os::pending_call<login_outcome> login_;
};

}  // namespace

std::unique_ptr<back_end> make_etcd_back_end(const options& settings, duration lease, http_client& client) {
  return std::make_unique<etcd_back_end>(settings, lease, client);
}

}  // namespace muster::arbiter
