// The record as a key of etcd, through its JSON gateway. There, keys and values are base64, 64-bit numbers are strings,
// and fields that are zero, false or empty are left out.

#include <boost/crc.hpp>

#include "muster/arbiter/back_end.hpp"
#include "muster/arbiter/json_response.hpp"
#include "muster/base/base64.hpp"
#include "muster/base/json_output.hpp"

namespace muster::arbiter {
namespace {

namespace json = boost::json;

/// A new etcd counts its revisions from 1 again, and may even have the old cluster id. So a version also covers the
/// value, and a write compares both.
stored_record at_revision(const std::string& revision, const std::string& value) {
  boost::crc_32_type checksum;
  checksum.process_bytes(value.data(), value.size());
  return {{fmt::format("{}-{:08x}", revision, checksum.checksum()), value}, revision};
}

class etcd_back_end final : public back_end {
 public:
  etcd_back_end(const options& settings, http_client& client)
      : settings_{settings}, key_{to_base64("/muster/" + settings.key)}, client_{client} {}

  result<stored_record> read(instant deadline) override {
    const auto response = post_as_user("/v3/kv/range", {{"key", key_}}, deadline);
    if (!response) return fail(response.error());
    if (response->at("/kvs/0").is_null()) return stored_record{};
    const auto revision = response->text_at("/kvs/0/mod_revision");
    const auto encoded = response->text_at("/kvs/0/value");
    const auto value = from_base64(encoded);
    const bool is_cut = encoded.size() % 4 != 0;  // etcd always pads
    if (revision.empty() || !value || is_cut) return response->failure("the answer is damaged");
    return at_revision(revision, *value);
  }

  result<stored_record> replace(const stored_record& current, const std::string& value, instant deadline) override {
    json::array conditions;
    const auto expect = [&](const char* target, const char* field, const std::string& expected) {
      conditions.push_back(json::object{{"key", key_}, {"target", target}, {"result", "EQUAL"}, {field, expected}});
    };
    if (current.content.version.empty()) {
      expect("CREATE", "create_revision", "0");
    } else {
      expect("MOD", "mod_revision", current.precondition);
      expect("VALUE", "value", to_base64(current.content.value));
    }
    json::array writes;
    writes.push_back(json::object{{"request_put", json::object{{"key", key_}, {"value", to_base64(value)}}}});
    const auto response = post_as_user("/v3/kv/txn", {{"compare", conditions}, {"success", writes}}, deadline);
    if (!response) return fail(response.error());
    if (response->at("/succeeded") != json::value(true)) return fail(errc::conflict, "the record has changed");
    return at_revision(response->text_at("/header/revision"), value);
  }

 private:
  result<json_response> post(const char* target, const json::object& body, instant deadline) {
    // With this header, a member without a leader fails at once.
    http_request outgoing{"POST", target, serialize_json(body), {{"Grpc-Metadata-Hasleader", "true"}}};
    if (!token_.empty()) outgoing.headers["Authorization"] = token_;
    const auto incoming = client_.send(outgoing, deadline);
    if (!incoming) {
      // After a restore from a backup, etcd does not refuse a token from its future, but holds the call.
      if (incoming.error().code == errc::outcome_unknown) token_.clear();
      return fail(incoming.error());
    }
    json_response response{*incoming};
    if (response.is_success() && !response.text_at("/header/revision").empty()) return response;
    // A token expires, and is void after a restart or a change of permissions. The status differs between these cases.
    if (!response.is_success()) token_.clear();
    // Only etcd's own messages are constant. The gateway's may contain a port number or a part of the request.
    if (const auto text = response.text_at("/message"); text.starts_with("etcdserver:")) return response.failure(text);
    if (incoming->body.starts_with("CommonName")) {
      return response.failure("with authentication, etcd refuses a client certificate that has a common name");
    }
    return response.failure("no answer from etcd's JSON gateway");
  }

  result<json_response> post_as_user(const char* target, const json::object& body, instant deadline) {
    if (settings_.user.empty()) return post(target, body, deadline);
    if (!token_.empty()) {
      auto response = post(target, body, deadline);
      if (!token_.empty() || response.error().code == errc::outcome_unknown) return response;
    }
    if (const auto login = log_in(deadline); !login) return fail(errc::unavailable, "{}", login.error().message);
    return post(target, body, deadline);
  }

  result<void> log_in(instant deadline) {
    const auto password = read_line_file(settings_.password_file, "password");
    if (!password) return fail(password.error());
    const auto response = post("/v3/auth/authenticate", {{"name", settings_.user}, {"password", *password}}, deadline);
    if (!response) return fail(response.error());
    auto token = response->text_at("/token");
    if (token.empty() || token.find_first_of("\r\n") != std::string::npos) return response->failure("no valid token");
    token_ = std::move(token);
    return {};
  }

  const options settings_;
  const std::string key_;  ///< base64
  http_client& client_;
  std::string token_;
};

}  // namespace

std::unique_ptr<back_end> make_etcd_back_end(const options& settings, http_client& client) {
  return std::make_unique<etcd_back_end>(settings, client);
}

}  // namespace muster::arbiter
