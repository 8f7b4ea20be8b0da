#include "muster/grid/ice/admin/observer_links.hpp"

#include <atomic>
#include <utility>

#include "muster/grid/ice/admin/observer_calls.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

/// Starts each call to the observer on the background thread. Converting a large notification to Ice's types is slow,
/// and must not hold up the replica's strand or a dispatch thread.
class proxy_observer_link final : public registry::observer_link,
                                  public std::enable_shared_from_this<proxy_observer_link> {
 public:
  proxy_observer_link(const session_host& host, const std::shared_ptr<Ice::ObjectPrx>& observer,
                      Ice::ConnectionPtr session_connection = nullptr)
      : background_{host.background()},
        connections_{host.connections()},
        session_connection_{std::move(session_connection)},
        observer_{observer->ice_twoway()->ice_invocationTimeout(
            static_cast<int>(host.settings().sessions.observer_timeout.count()))} {}

  void deliver(deployment::observation::notification_list notifications, done on_done) override {
    proceed(std::make_shared<delivery_state>(delivery_state{std::move(notifications), std::move(on_done)}));
  }

  void close() override { is_closed_ = true; }

 private:
  struct delivery_state {
    deployment::observation::notification_list notifications;
    done on_done;
    std::size_t next_index{0};
  };

  void proceed(const std::shared_ptr<delivery_state>& delivery) {
    if (delivery->next_index == delivery->notifications.size()) return delivery->on_done({});
    background_.post([self = shared_from_this(), delivery] { self->call_next(delivery); });
  }

  void call_next(const std::shared_ptr<delivery_state>& delivery) {
    if (is_closed_) return;
    const auto notification = std::move(delivery->notifications[delivery->next_index++]);
    call_observer(
        observer_, *notification,
        [self = shared_from_this(), delivery] {
          self->connections_->handle_answer(self->session_connection_);  // keeps the session alive
          self->proceed(delivery);
        },
        [delivery](const std::exception_ptr& exception) {
          delivery->on_done(
              fail(errc::unavailable, "a call to the observer failed: {}", muster::ice::to_text(exception)));
        });
  }

  executor& background_;
  const std::shared_ptr<connection_watch> connections_;
  const Ice::ConnectionPtr session_connection_;  // null unless the calls use the session's connection
  const std::shared_ptr<Ice::ObjectPrx> observer_;
  std::atomic<bool> is_closed_{false};
};

}  // namespace

registry::observer_registry::links link_observers(const session_host& host,
                                                  const by_topic<std::shared_ptr<Ice::ObjectPrx>>& observers) {
  registry::observer_registry::links links;
  for (std::size_t index = 0; index < links.size(); ++index) {
    if (!observers[index]) continue;
    links[index] = std::make_shared<proxy_observer_link>(host, observers[index]->ice_locator(host.locator()));
  }
  return links;
}

registry::observer_registry::links link_observers(const session_host& host, const by_topic<Ice::Identity>& observers,
                                                  const Ice::Current& current) {
  registry::observer_registry::links links;
  for (std::size_t index = 0; index < links.size(); ++index) {
    if (observers[index].name.empty() || !current.con) continue;
    const auto proxy = current.con->createProxy(observers[index])->ice_encodingVersion(current.encoding);
    links[index] = std::make_shared<proxy_observer_link>(host, proxy, current.con);
  }
  return links;
}

}  // namespace muster::grid::ice
