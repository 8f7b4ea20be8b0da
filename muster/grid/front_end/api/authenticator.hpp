#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>

#include "muster/base/event.hpp"
#include "muster/base/executor.hpp"
#include "muster/grid/front_end/api/admission.hpp"

namespace muster::grid::front_end::api {

/// Admits HTTP requests at a replica. It checks tokens and rights, sends passwords to the verifier, and throttles an
/// address whose logins fail. Owned by one strand.
class authenticator {
 public:
  using admission = api::admission;
  using admission_done = std::function<void(const admission&)>;

  struct ports {
    executor& strand;
    event_log& log;
    token_finder find_token;
    /// Checks a login with the administrators' permissions verifier. Calls the callback once, on any thread.
    std::function<void(const authorization& login, bool is_local, std::function<void(result<bool>)>)> verify;
  };

  authenticator(admission_rules rules, ports dependencies)
      : rules_{std::move(rules)}, ports_{std::move(dependencies)} {}

  /// Returns the admission rules. Unlike the other member functions, this one may be called from any thread.
  [[nodiscard]] const admission_rules& rules() const noexcept { return rules_; }
  /// Checks that the sender has the `needed` right. Calls `done` on the strand, with the admitted caller or a
  /// rejection.
  void admit(const credentials& sender, right needed, admission_done done);
  /// Checks that an admitted caller still has the right, because its token may have been removed while its request was
  /// waiting. A password is not verified again.
  [[nodiscard]] admission recheck(const credentials& sender, const principal& user, right needed) const {
    return user.has_password ? user : judge(rules_, sender, needed, ports_.find_token).admission;
  }
  /// Rejects the logins that still wait for the verifier. Call it after the strand has stopped.
  void refuse_waiting();

 private:
  struct attempt {
    authorization login;
    bool is_local;
    admission_done done;
  };
  struct source {
    /// The queue of logins from this address. They are verified one at a time, because otherwise many guesses could be
    /// checked before the throttling begins.
    std::list<attempt> attempts;
    unsigned failures{0};
    instant last_failure{};
  };

  void verify_next(const std::string& address);
  [[nodiscard]] source& source_at(const std::string& address);
  [[nodiscard]] std::optional<response> delay_of(const source& from) const;
  [[nodiscard]] response count_failure(const std::string& address);

  const admission_rules rules_;
  ports ports_;
  std::map<std::string, source> sources_;
};

}  // namespace muster::grid::front_end::api
