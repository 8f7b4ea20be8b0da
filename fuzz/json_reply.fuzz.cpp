// Fuzzes the HTTP responses that the libraries read: those of etcd and Kubernetes, and lists of service instances.
// Also fuzzes the answers of a replica, to which an agent adds the path of the token file.

#include <chrono>
#include <string>
#include <utility>

#include "fuzz/target.hpp"
#include "muster/arbiter/back_end.hpp"
#include "muster/base/invariant.hpp"
#include "muster/client/consul_json.hpp"
#include "muster/grid/front_end/api/routes.hpp"

namespace fuzz_json_reply {
namespace {

using namespace muster;

/// Returns the same response to every request, without any I/O.
class fixed_client final : public curl::http_client {
 public:
  explicit fixed_client(curl::http_response response) : response_{std::move(response)} {}
  result<curl::http_response> send(const curl::http_request&, instant) override { return response_; }
  void interrupt() override {}

 private:
  curl::http_response response_;
};

void read_and_replace(arbiter::back_end& store) {
  const auto current = store.read().value_or(arbiter::stored_record{});
  (void)store.replace(current, current.content.value);
}

void add_token_file(const std::string& body) {
  const std::string file = "/data/admin-token";
  const grid::front_end::api::response answer{401, body};
  const auto local = grid::front_end::api::with_token_file(answer, file, {.is_local = true});
  const bool has_path = local.body.find(R"("token_file":"/data/admin-token")") != std::string::npos;
  MUSTER_INVARIANT(local.status == answer.status && (has_path || local.body == body),
                   "an answer either gains the path or stays the same");
  MUSTER_INVARIANT(grid::front_end::api::with_token_file(answer, file, {.is_local = false}).body == body,
                   "a remote sender does not learn the path");
}

void run(const std::uint8_t* data, std::size_t size) {
  const std::string body{data, data + size};
  (void)client::read_instances(body);
  add_token_file(body);
  for (const unsigned status : {200U, 404U}) {
    fixed_client server{{status, body, {{"retry-after", body}}}};
    read_and_replace(*arbiter::make_etcd_back_end({}, /*lease=*/std::chrono::seconds{10}, server));
    read_and_replace(*arbiter::make_kubernetes_back_end({}, server));
  }
}

const fuzz::target registered{"json_reply", run};

}  // namespace
}  // namespace fuzz_json_reply
