// Stores the record as an annotation of a Kubernetes Lease. The Lease's own fields are only informational.

#include <array>
#include <ctime>
#include <utility>

#include "muster/arbiter/back_end.hpp"
#include "muster/arbiter/json_response.hpp"
#include "muster/base/json_output.hpp"
#include "muster/os/clock.hpp"

namespace muster::arbiter {
namespace {

namespace json = boost::json;

constexpr std::string_view record_annotation = "muster-record";

/// Returns NAME from the record's line `holder NAME ...`, or "" if there is no such line.
std::string holder_in(const std::string& value) {
  constexpr std::string_view marker = "\nholder ";
  const auto lines = '\n' + value;
  const auto found = lines.find(marker);
  if (found == std::string::npos) return "";
  const auto rest = lines.substr(found + marker.size());
  return rest.substr(0, rest.find_first_of(" \n"));
}

/// The wall-clock time with the six decimals that Kubernetes requires.
std::string micro_time_now() {
  std::timespec now{};
  std::timespec_get(&now, TIME_UTC);
  std::tm utc{};
  ::gmtime_r(&now.tv_sec, &utc);
  std::array<char, 32> seconds{};
  std::strftime(seconds.data(), seconds.size(), "%FT%T", &utc);
  return fmt::format("{}.{:06}Z", seconds.data(), now.tv_nsec / 1000);
}

class kubernetes_back_end final : public back_end {
 public:
  kubernetes_back_end(const options& settings, http_client& client)
      : settings_{settings},
        lease_path_{fmt::format("/apis/coordination.k8s.io/v1/namespaces/{}/leases/{}", settings.kubernetes_namespace,
                                settings.key)},
        client_{client} {}

  result<stored_record> read() override {
    const auto response = send({"GET", lease_path_});
    if (!response) return fail(response.error());
    return is_lease_missing(*response) ? stored_record{} : record_in(*response);
  }

  result<stored_record> replace(const stored_record& current, const std::string& value) override {
    const bool is_new = current.content.version.empty();
    // Send the old metadata back, to keep the labels that others have set. It also has the resourceVersion and the uid,
    // which the server compares.
    //
    // To create the Lease, use a PUT without a uid. That fails if the Lease exists, because no existing one has version
    // 1. A POST would need the right to create Leases of any name.
    auto metadata = is_new ? json::object{{"name", settings_.key}, {"resourceVersion", "1"}}
                           : json::parse(current.precondition).as_object();
    auto& annotations = metadata["annotations"];
    (annotations.is_object() ? annotations.get_object() : annotations.emplace_object())[record_annotation] = value;
    // `renewTime` makes each write differ from the last. Otherwise the server would keep the version for an equal
    // value.
    const json::object spec{{"holderIdentity", holder_in(value)}, {"renewTime", micro_time_now()}};
    const auto lease = serialize_json(json::object{
        {"apiVersion", "coordination.k8s.io/v1"}, {"kind", "Lease"}, {"metadata", metadata}, {"spec", spec}});
    const auto response = send({"PUT", lease_path_, lease});
    if (!response) return fail(response.error());
    if (response->status() == 409 || is_lease_missing(*response)) {
      return fail(errc::conflict, "cannot write to the arbiter, because the record has changed since it was read ({})",
                  explain(*response));
    }
    return record_in(*response);
  }

  duration take_retry_after() override { return std::exchange(retry_after_, {}); }

 private:
  /// Whether the Lease does not exist. The status 404 alone is not enough: it could also come from a proxy, or refer to
  /// the namespace.
  static bool is_lease_missing(const json_response& response) {
    return response.status() == 404 && response.text_at("/details/kind") == "leases";
  }

  result<json_response> send(http_request outgoing) {
    // The kubelet replaces the token before it expires, so read it each time.
    if (!settings_.token_file.empty()) {
      const auto token = read_line_file(settings_.token_file, "token");
      if (!token) return fail(token.error());
      outgoing.headers["Authorization"] = "Bearer " + *token;
    }
    const auto incoming = client_.send(outgoing, os::now() + settings_.timeout);
    if (!incoming) return fail(incoming.error());
    json_response response{*incoming};
    retry_after_ = response.retry_after();
    return response;
  }

  [[nodiscard]] result<stored_record> record_in(const json_response& response) const {
    const auto uid = response.text_at("/metadata/uid");
    const auto revision = response.text_at("/metadata/resourceVersion");
    if (!response.is_success() || uid.empty() || revision.empty()) return response.failure(explain(response));
    return stored_record{
        {revision + '-' + uid, response.text_at(fmt::format("/metadata/annotations/{}", record_annotation))},
        serialize_json(response.at("/metadata"))};
  }

  /// Repeats Kubernetes' own message. The status alone is ambiguous: 403 may also come from a quota, an admission
  /// policy or a namespace that is being deleted.
  [[nodiscard]] std::string explain(const json_response& response) const {
    auto message = response.text_at("/message");
    if (message.empty()) message = response.text_at("/reason");
    if (message.empty()) message = "the answer is not a Lease";
    if (response.status() == 401) return message + "; the token or certificate is not accepted";
    if (response.status() != 403) return message;
    return fmt::format("{}; if rights are missing, the account needs get, create and update for the Lease {}/{}",
                       message, settings_.kubernetes_namespace, settings_.key);
  }

  const options settings_;
  const std::string lease_path_;
  http_client& client_;
  duration retry_after_{};
};

}  // namespace

std::unique_ptr<back_end> make_kubernetes_back_end(const options& settings, http_client& client) {
  return std::make_unique<kubernetes_back_end>(settings, client);
}

}  // namespace muster::arbiter
