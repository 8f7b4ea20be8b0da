#pragma once

#include <exception>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include <IceGrid/UserAccountMapper.h>

namespace muster::grid::ice {

/// Serves `<instance>/RegistryUserAccountMapper`, from which nodes learn the account under which a user's servers run.
class user_account_servant final : public IceGrid::UserAccountMapper {
 public:
  explicit user_account_servant(std::map<std::string, std::string, std::less<>> accounts)
      : accounts_{std::move(accounts)} {}

  /// Fails with `UserAccountNotFoundException` for a user without an account.
  void getUserAccountAsync(std::string user, std::function<void(const std::string&)> response,
                           std::function<void(std::exception_ptr)> exception, const Ice::Current&) override;

 private:
  const std::map<std::string, std::string, std::less<>> accounts_;
};

}  // namespace muster::grid::ice
