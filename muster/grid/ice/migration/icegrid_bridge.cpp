#include "muster/grid/ice/migration/icegrid_bridge.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include "muster/base/ascii.hpp"
#include "muster/ice/base/byte_range.hpp"
#include "muster/ice/base/exceptions.hpp"

namespace muster::grid::ice {
namespace {

constexpr duration bridge_tick_interval = std::chrono::milliseconds{250};
constexpr int bridge_timeout_ms = 2000;
constexpr duration brief_wait = std::chrono::seconds{1};
constexpr duration doubt_time = brief_wait / 2;
constexpr duration bridge_silence_max = std::chrono::seconds{5};
constexpr duration refusal_shown_time = std::chrono::minutes{1};

/// Extracts the type name of the user exception that is encoded in `body`.
std::string exception_name_in(const bytes& body) {
  const std::string text{body.begin(), body.end()};
  const auto first = std::search_n(text.begin(), text.end(), 2, ':');
  return {first, std::find_if(first, text.end(), [](char c) { return c != ':' && !is_ascii_alphanumeric(c); })};
}

}  // namespace

icegrid_bridge::icegrid_bridge(const std::shared_ptr<Ice::ObjectPrx>& locator)
    : locator_{Ice::uncheckedCast<Ice::LocatorPrx>(locator)
                   ->ice_connectionId("muster-move")
                   ->ice_timeout(bridge_timeout_ms)},
      pinged_{locator_->ice_invocationTimeout(bridge_timeout_ms)} {
  strand_.post([this] { tick(); });
}

void icegrid_bridge::stop() {
  strand_.stop();
  for (const auto& [id, open] : std::exchange(calls_, {})) open.done(std::nullopt);
}

void icegrid_bridge::await_first_contact(std::function<void()> remember) {
  strand_.post([this, remember = std::move(remember)] { on_first_contact_.push_back(remember); });
}

void icegrid_bridge::when_reached(std::function<void()> open) {
  strand_.post(
      [this, open = std::move(open)] { on_first_contact_.empty() ? open() : on_first_contact_.push_back(open); });
}

void icegrid_bridge::note_lost_registration(std::string server, const std::optional<answer>& given) {
  if (given) {
    return note_refusal(
        fmt::format("IceGrid has refused a registration of server '{}': {}", server, exception_name_in(given->body)));
  }
  unregistered_.with([&](auto& servers) { servers.insert(std::move(server)); });
}

void icegrid_bridge::note_refusal(std::string sentence) {
  strand_.post([this, sentence = std::move(sentence)] {
    refusal_ = sentence;
    refused_at_ = strand_.now();
    publish_status_message();
  });
}

void icegrid_bridge::call(request asked, wait_limit wait, answer_done done) {
  const auto posted = strand_.try_post([this, asked = std::move(asked), wait, caller = done] {
    const auto answer_to = asked.operation == "findAdapterById" ? with_cache(asked.params, caller) : caller;
    const auto now = strand_.now();
    if (is_muster_ || silent_since_ <= now - (wait == wait_limit::brief ? brief_wait : bridge_silence_max)) {
      return answer_to(std::nullopt);
    }
    calls_.emplace(++last_id_, open_call{answer_to, wait == wait_limit::brief ? now + brief_wait : instant_never,
                                         asked.is_obsolete});
    send(last_id_, asked);
  });
  if (!posted) done(std::nullopt);
}

icegrid_client::answer_done icegrid_bridge::with_cache(const bytes& params, const answer_done& done) {
  return [this, params, done](const std::optional<answer>& given) {
    if (given) last_answers_[params] = {.is_ok = given->is_ok, .body = given->body, .is_stale = true};
    // Use the cache only if IceGrid is unreachable. If just this request is slow, the server is probably down.
    const auto known = last_answers_.find(params);
    const bool is_silent = silent_since_ <= strand_.now() - doubt_time;
    done(!given && is_silent && known != last_answers_.end() ? std::optional{known->second} : given);
  };
}

void icegrid_bridge::send(std::uint64_t id, const request& asked) {
  const auto on_failure = [this, id, object = asked.object,
                           operation = asked.operation](const std::exception_ptr& failure) {
    if (failure) {
      note_refusal(fmt::format("the call '{}' that this replica forwarded to IceGrid has failed: {}", operation,
                               muster::ice::to_text(failure)));
    }
    // Registrations use a separate port, so their failure does not mean that lookups fail.
    if (object != "LocatorRegistry") {
      strand_.post([this] { silent_since_ = std::min(silent_since_, strand_.now() - doubt_time); });
    }
    finish(id, std::nullopt);
  };
  const auto invoke = [this, id, asked, on_failure](const std::shared_ptr<Ice::ObjectPrx>& object) {
    if (!object) return on_failure(nullptr);
    object->ice_invokeAsync(asked.operation, asked.mode, muster::ice::to_range(asked.params),
                            [this, id](bool is_ok, std::pair<const Ice::Byte*, const Ice::Byte*> body) {
                              finish(id, answer{is_ok, {body.first, body.second}});
                            },
                            on_failure, /*sent=*/nullptr, {{loop_guard, "1"}});
  };
  if (asked.object != "LocatorRegistry") {
    return invoke(locator_->ice_identity({asked.object, locator_->ice_getIdentity().category}));
  }
  locator_->getRegistryAsync(invoke, on_failure);
}

void icegrid_bridge::finish(std::uint64_t id, std::optional<answer> given) {
  strand_.post([this, id, given = std::move(given)] {
    if (const auto entry = calls_.extract(id)) entry.mapped().done(given);
  });
}

void icegrid_bridge::tick() {
  const auto now = strand_.now();
  if (!std::exchange(is_pinging_, true)) ping();
  for (const auto& [id, open] : calls_) {
    const bool is_obsolete = open.is_obsolete && open.is_obsolete();
    if (is_obsolete || now >= open.deadline || silent_since_ <= now - bridge_silence_max) finish(id, std::nullopt);
  }
  strand_.at(now + bridge_tick_interval, [this] { tick(); });
}

// Pings by looking up an object that only Muster has. `ObjectNotFoundException` therefore means that IceGrid is up, and
// success means that the locator points to Muster by mistake.
void icegrid_bridge::ping() {
  silent_since_ = std::min(silent_since_, strand_.now());
  const auto note = [this](bool is_muster, const std::string& failure) {
    strand_.post([=, this] { note_ping(is_muster, failure); });
  };
  pinged_->findObjectByIdAsync(
      {"MusterReplica", locator_->ice_getIdentity().category},
      [note](const std::shared_ptr<Ice::ObjectPrx>&) {
        note(/*is_muster=*/true,
             "Muster.Registry.IceGrid.Locator leads to Muster instead of IceGrid; set it to the IceGrid master's new "
             "port");
      },
      [note, connection = pinged_->ice_getCachedConnection()](const std::exception_ptr& failure) {
        try {
          std::rethrow_exception(failure);
        } catch (const Ice::ObjectNotFoundException&) {
          note(/*is_muster=*/false, /*failure=*/{});
        } catch (const Ice::Exception&) {
          // Close the connection, so that the next ping can reach another replica of IceGrid.
          if (connection) connection->close(Ice::ConnectionClose::Forcefully);
          note(/*is_muster=*/false, "IceGrid does not answer: " + muster::ice::to_text(failure));
        }
      });
}

void icegrid_bridge::note_ping(bool is_muster, const std::string& failure) {
  is_pinging_ = false;
  is_muster_ = is_muster;
  ping_failure_ = failure;
  if (is_muster || failure.empty()) silent_since_ = instant_never;
  if (failure.empty()) {
    for (const auto& waiting : std::exchange(on_first_contact_, {})) waiting();
    if (!std::exchange(is_pinging_registrations_, true)) ping_registrations();
  } else {
    takes_registrations_ = false;
    refusal_.clear();  // IceGrid cannot be reached, which explains any earlier failed calls
  }
  publish_status_message();
}

// Pings the port at which IceGrid accepts registrations. If IceGrid rejects this replica there, the operator learns of
// it before a server fails to start.
void icegrid_bridge::ping_registrations() {
  const auto note = [this](const std::string& failure) {
    strand_.post([=, this] {
      is_pinging_registrations_ = false;
      takes_registrations_ = failure.empty();
      if (std::exchange(registration_failure_, failure) != failure) refusal_.clear();
      publish_status_message();
    });
  };
  const auto on_failure = [note](const std::exception_ptr& failure) {
    note(
        fmt::format("this replica cannot forward registrations to IceGrid, so IceGrid's servers may fail to start "
                    "({}); check that the IceGrid master's IceGrid.Registry.Server.Endpoints are reachable, and that "
                    "its IceSSL.TrustOnly accepts this replica's certificate",
                    muster::ice::to_text(failure)));
  };
  pinged_->getRegistryAsync(
      [=](const std::shared_ptr<Ice::LocatorRegistryPrx>& registry) {
        if (!registry) return note({});
        registry->ice_invocationTimeout(bridge_timeout_ms)->ice_pingAsync([note] { note({}); }, on_failure);
      },
      on_failure);
}

void icegrid_bridge::publish_status_message() {
  if (strand_.now() > refused_at_ + refusal_shown_time) refusal_.clear();
  auto text = !ping_failure_.empty()           ? ping_failure_
              : !registration_failure_.empty() ? registration_failure_
                                               : refusal_;
  if (!on_first_contact_.empty() && !text.empty()) {
    text.insert(0, "this replica takes no clients until it has reached IceGrid; ");
  }
  status_message_ = std::make_shared<const std::string>(std::move(text));
}

}  // namespace muster::grid::ice
