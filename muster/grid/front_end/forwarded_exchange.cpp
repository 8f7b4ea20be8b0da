#include "muster/grid/front_end/forwarded_exchange.hpp"

#include <atomic>
#include <utility>
#include "muster/grid/front_end/api/messages.hpp"

namespace muster::grid::front_end {
namespace {

class forwarded_exchange final : public daemon::http_exchange {
 public:
  explicit forwarded_exchange(registry::agent_call call)
      : call_{std::move(call)},
        request_{call_.request.method,
                 call_.request.target,
                 {{"authorization", call_.request.authorization}, {"via", "muster agent"}},
                 call_.request.address} {}

  ~forwarded_exchange() override {
    if (has_responded_) return;
    auto refusal = api::to_response(
        {errc::unavailable, "the replica has dropped this request without an answer; see `muster status`"});
    call_.answer({.status = 503, .content_type = "application/json", .body = std::move(refusal.body)});
  }

  [[nodiscard]] const daemon::http_request& request() const noexcept override { return request_; }
  void read_body(std::function<void(std::string)> use) override { use(std::move(call_.request.body)); }
  void watch_client() override {}
  [[nodiscard]] bool is_open() const noexcept override { return *call_.is_open; }

  void respond(daemon::http_response response) override {
    if (has_responded_.exchange(true)) return;
    services::agents::http_answer out{.status = static_cast<std::uint16_t>(response.status),
                                      .content_type = std::move(response.content_type),
                                      .body = std::move(response.body)};
    if (response.shared_body) out.body = *response.shared_body;
    for (auto& [name, value] : response.headers) out.headers.push_back({std::move(name), std::move(value)});
    call_.answer(std::move(out));
  }

  bool send_event(std::shared_ptr<const std::string> event) override {
    if (is_open()) call_.answer({.is_event = true, .body = *event});
    return is_open();
  }

 private:
  registry::agent_call call_;
  const daemon::http_request request_;
  std::atomic<bool> has_responded_{false};
};

}  // namespace

std::shared_ptr<daemon::http_exchange> exchange_of(registry::agent_call call) {
  return std::make_shared<forwarded_exchange>(std::move(call));
}

}  // namespace muster::grid::front_end
