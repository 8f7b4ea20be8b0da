#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include <Ice/Ice.h>

#include "muster/grid/node/ready.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {

/// Makes a grid node's remote calls: pings a server, shuts it down, sets its properties, or maps its user to an
/// operating system account. No function waits for an answer. This object must outlive the communicator.
class server_calls {
 public:
  struct accounts {
    std::shared_ptr<Ice::ObjectPrx> mapper{};                   ///< an `IceGrid::UserAccountMapper`, or null
    std::map<std::string, std::string, std::less<>> by_user{};  ///< each user's account; used if `mapper` is null
    /// Used if a server's descriptor names no user; may be empty. It is not an error if this user has no account.
    std::string default_user{};
  };

  /// Called once, on any thread. The string is the account that `map_user` has found, and empty for the other calls.
  using answer_callback = std::function<void(const result<std::string>&)>;

  server_calls(Ice::CommunicatorPtr communicator, accounts users);

  template <typename Call>
  void perform(const Call& call, const answer_callback& finish) {
    try {
      start(call, finish);
    } catch (const Ice::LocalException&) {
      finish(fail(muster::ice::to_error(std::current_exception())));
    }
  }

 private:
  void start(const node::shut_down_process& call, const answer_callback& finish);
  void start(const node::set_properties& call, const answer_callback& finish);
  void start(const node::ping_adapter& call, const answer_callback& finish);
  void start(const node::map_user& call, const answer_callback& finish);

  const Ice::CommunicatorPtr communicator_;
  const accounts accounts_;
};

}  // namespace muster::grid::ice
