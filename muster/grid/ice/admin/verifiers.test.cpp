#include <gtest/gtest.h>

#include <future>
#include <mutex>
#include <utility>

#include <Glacier2/PermissionsVerifier.h>

#include "muster/grid/ice/admin/verifiers.hpp"

namespace muster::grid::ice {
namespace {

/// A verifier outside the registry. The user's name decides how it answers.
class scripted_verifier final : public Glacier2::PermissionsVerifier {
 public:
  void checkPermissionsAsync(std::string user, std::string password,
                             std::function<void(bool, const std::string&)> response,
                             std::function<void(std::exception_ptr)> exception,
                             const Ice::Current& current) const override {
    if (user == "of the blue tenant") {
      response(current.ctx == Ice::Context{{"tenant", "blue"}}, "");
    } else if (user == "thrown") {
      exception(std::make_exception_ptr(Glacier2::PermissionDeniedException{"thrown out"}));
    } else if (user == "broken") {
      exception(std::make_exception_ptr(Ice::UnknownException{__FILE__, __LINE__, "no mood"}));
    } else if (user == "silent") {
      pending_.store(std::move(response));
    } else {
      response(password == "right", password == "right" ? "" : "wrong password");
    }
  }

  /// Answers the request of the user "silent", if there is one. Until then the communicator cannot be destroyed.
  void answer_pending() {
    if (const auto answer = pending_.take()) answer(/*is_allowed=*/false, /*reason=*/"");
  }

 private:
  // A dispatch thread stores the response callback, and the test takes the callback when the test ends.
  class pending_answer {
   public:
    void store(std::function<void(bool, const std::string&)> answer) {
      const std::lock_guard lock{mutex_};
      answer_ = std::move(answer);
    }
    std::function<void(bool, const std::string&)> take() {
      const std::lock_guard lock{mutex_};
      return std::exchange(answer_, nullptr);
    }

   private:
    std::mutex mutex_;
    std::function<void(bool, const std::string&)> answer_;
  };

  mutable pending_answer pending_;
};

class verifiers : public ::testing::Test {
 protected:
  void SetUp() override {
    settings_.instance_name = "T";
    settings_.requests.verifier_timeout = std::chrono::milliseconds{300};
    adapter_ = communicator_holder_->createObjectAdapterWithEndpoints("Verifiers", "tcp -h 127.0.0.1");
    verifier_proxy_ = adapter_->add(servant_, {"verifier", ""});
    adapter_->activate();
  }
  void TearDown() override { servant_->answer_pending(); }

  static Ice::InitializationData without_warnings() {
    Ice::InitializationData init_data;
    init_data.properties = Ice::createProperties();
    init_data.properties->setProperty("Ice.Warn.Dispatch", "0");
    return init_data;
  }

  permissions_verifiers make() {
    auto all_verifiers = make_verifiers(communicator_holder_.communicator(), settings_, sources_);
    EXPECT_TRUE(all_verifiers) << (all_verifiers ? "" : all_verifiers.error().message);
    return all_verifiers ? *all_verifiers : permissions_verifiers{};
  }

  /// The result converts to true if the verifier has answered, even with a denial. Otherwise it holds an error.
  static result<verdict> ask(permissions_verifier& verifier, const std::string& user, const std::string& password) {
    std::promise<result<verdict>> promise;
    verifier.check(user, password, {{"tenant", "blue"}},
                   [&](result<verdict> answer) { promise.set_value(std::move(answer)); });
    return promise.get_future().get();
  }

  const std::shared_ptr<scripted_verifier> servant_ = std::make_shared<scripted_verifier>();
  const Ice::CommunicatorHolder communicator_holder_{without_warnings()};
  Ice::ObjectAdapterPtr adapter_;
  std::shared_ptr<Ice::ObjectPrx> verifier_proxy_;
  daemon::registry_settings settings_;
  verifier_sources sources_;
};

TEST_F(verifiers, are_null_where_none_is_configured) {
  const auto all_verifiers = make();
  EXPECT_EQ(all_verifiers.client, nullptr);
  EXPECT_EQ(all_verifiers.client_ssl, nullptr);
  EXPECT_EQ(all_verifiers.admin, nullptr);
  EXPECT_EQ(all_verifiers.admin_ssl, nullptr);
}

TEST_F(verifiers, accept_all_users_if_the_null_verifiers_are_configured) {
  settings_.admin_permissions.verifier = "T/NullPermissionsVerifier";
  settings_.admin_permissions.ssl_verifier = "T/NullSSLPermissionsVerifier";
  const auto all_verifiers = make();
  ASSERT_NE(all_verifiers.admin, nullptr);
  EXPECT_TRUE(ask(*all_verifiers.admin, "anybody", "anything")->is_allowed);
  bool is_allowed = false;
  all_verifiers.admin_ssl->authorise(/*connection=*/{}, /*context=*/{},
                                     [&](result<verdict> answer) { is_allowed = answer && answer->is_allowed; });
  EXPECT_TRUE(is_allowed);
}

TEST_F(verifiers, treat_the_null_verifier_of_another_instance_as_an_unknown_object) {
  settings_.admin_permissions.verifier = "Other/NullPermissionsVerifier";
  const auto all_verifiers = make();
  EXPECT_FALSE(ask(*all_verifiers.admin, "anybody", "anything"));
}

TEST_F(verifiers, pass_on_an_objects_answer) {
  settings_.client_permissions.verifier = verifier_proxy_->ice_toString();
  const auto all_verifiers = make();
  EXPECT_TRUE(ask(*all_verifiers.client, "joe", "right")->is_allowed);
  const auto denial = ask(*all_verifiers.client, "joe", "wrong");
  EXPECT_FALSE(denial->is_allowed);
  EXPECT_EQ(denial->reason, "wrong password");
  EXPECT_EQ(ask(*all_verifiers.client, "thrown", "")->reason, "thrown out");
  EXPECT_TRUE(ask(*all_verifiers.client, "of the blue tenant", "")->is_allowed)
      << "the verifier gets the request's context";
  EXPECT_FALSE(ask(*all_verifiers.client, "broken", ""));
}

TEST_F(verifiers, give_up_on_a_silent_object_after_the_timeout) {
  settings_.client_permissions.verifier = verifier_proxy_->ice_toString();
  const auto all_verifiers = make();
  const auto answer = ask(*all_verifiers.client, "silent", "");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, errc::timed_out);
}

TEST_F(verifiers, prefer_the_invocation_timeout_of_their_proxy_to_the_verifier_timeout) {
  settings_.requests.verifier_timeout = std::chrono::hours{1};
  settings_.client_permissions.verifier = verifier_proxy_->ice_toString();
  const auto properties = communicator_holder_->getProperties();
  properties->setProperty("IceGrid.Registry.PermissionsVerifier", settings_.client_permissions.verifier);
  properties->setProperty("IceGrid.Registry.PermissionsVerifier.InvocationTimeout", "50");
  const auto all_verifiers = make();
  EXPECT_EQ(ask(*all_verifiers.client, "silent", "").error().code, errc::timed_out);
}

TEST_F(verifiers, report_an_object_that_cannot_be_reached) {
  settings_.client_permissions.verifier = "gone:tcp -h 127.0.0.1 -p 1";
  const auto all_verifiers = make();
  const auto answer = ask(*all_verifiers.client, "joe", "");
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, errc::unavailable);
}

TEST_F(verifiers, use_the_password_file_only_without_a_proxy) {
  sources_.client_passwords = [](const std::string& user, const std::string& password,
                                 const std::function<void(result<bool>)>& done) {
    if (user == "flood") {
      done(fail(errc::limit_exceeded, "too many wait"));
    } else {
      done(password == "in the file");
    }
  };
  auto all_verifiers = make();
  EXPECT_TRUE(ask(*all_verifiers.client, "joe", "in the file")->is_allowed);
  EXPECT_FALSE(ask(*all_verifiers.client, "joe", "right")->is_allowed);
  EXPECT_EQ(ask(*all_verifiers.client, "flood", "").error().code, errc::limit_exceeded);

  settings_.client_permissions.verifier = verifier_proxy_->ice_toString();
  all_verifiers = make();
  EXPECT_TRUE(ask(*all_verifiers.client, "joe", "right")->is_allowed);
}

TEST_F(verifiers, refuse_a_malformed_proxy_and_name_its_property) {
  settings_.admin_permissions.ssl_verifier = "verifier:tcp -p nonsense";
  const auto all_verifiers = make_verifiers(communicator_holder_.communicator(), settings_, sources_);
  ASSERT_FALSE(all_verifiers);
  EXPECT_EQ(all_verifiers.error().code, errc::invalid_argument);
  EXPECT_NE(all_verifiers.error().message.find("IceGrid.Registry.AdminSSLPermissionsVerifier"), std::string::npos);
}

TEST_F(verifiers, get_no_ssl_info_for_a_connection_without_tls) {
  verifier_proxy_->ice_ping();
  const auto info = ssl_info_of(verifier_proxy_->ice_getConnection());
  ASSERT_FALSE(info);
  EXPECT_EQ(info.error().message, "not ssl connection");
}

}  // namespace
}  // namespace muster::grid::ice
