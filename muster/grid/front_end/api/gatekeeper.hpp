#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/front_end/api/access.hpp"
#include "muster/grid/front_end/api/messages.hpp"

namespace muster::api {

/// Finds out who has sent an HTTP request, and slows down an address whose logins fail. Owned by one strand.
class gatekeeper {
 public:
  /// The error is the answer to send.
  using admission = tl::expected<principal, response>;
  using admission_done = std::function<void(const admission&)>;

  struct ports {
    executor& strand;
    event_log& log;
    std::function<std::optional<principal>(std::string_view token)> find_token;
    /// Asks the verifier for administrators. It answers once, on any thread.
    std::function<void(const authorization& login, bool is_local, std::function<void(result<bool>)>)> verify;
  };

  gatekeeper(right anonymous, ports dependencies) : anonymous_{anonymous}, ports_{std::move(dependencies)} {}

  /// Calls `done` on the strand, with a sender that has the `needed` right, or with a refusal.
  void admit(const credentials& sender, right needed, admission_done done);
  /// Answers the logins that still wait for the verifier. Call it after the strand has stopped.
  void refuse_waiting();

 private:
  struct attempt {
    authorization login;
    bool is_local;
    admission_done done;
  };
  struct source {
    /// Only the first is with the verifier. Otherwise many guesses could pass before the first has failed.
    std::list<attempt> attempts;
    unsigned failures{0};
    instant last_failure{};
  };

  void verify_next(const std::string& address);
  [[nodiscard]] source& source_at(const std::string& address);
  [[nodiscard]] std::optional<response> delay_of(const source& from) const;
  [[nodiscard]] response count_failure(const std::string& address);

  right anonymous_;
  ports ports_;
  std::map<std::string, source> sources_;
};

}  // namespace muster::api
