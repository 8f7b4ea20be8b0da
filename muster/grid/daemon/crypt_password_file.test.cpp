#include "muster/grid/daemon/crypt_password_file.hpp"

#include <crypt.h>

#include <future>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "muster/grid/daemon/crypt_password_worker.hpp"
#include "muster/grid/daemon/text_file.hpp"

namespace muster::grid::daemon {
namespace {

using ::testing::HasSubstr;

std::string hash_of(const char* password, const char* method_and_salt) {
  crypt_data scratch{};
  const char* computed = ::crypt_r(password, method_and_salt, &scratch);
  return computed == nullptr ? "" : computed;
}

crypt_password_file file_of(const std::string& text) {
  auto parsed = crypt_password_file::parse(text, "passwords");
  EXPECT_TRUE(parsed) << parsed.error().message;
  return std::move(*parsed);
}

TEST(crypt_password_file, accepts_the_right_password_in_each_of_crypts_methods) {
  const std::string text = "anna " + hash_of("secret", "$6$saltsalt$") + "\nbert " + hash_of("other", "$5$salt$") +
                           "\n\n# a remark\ncarl\t" + hash_of("old", "ab") + "\r\n";
  const crypt_password_file file = file_of(text);
  EXPECT_EQ(file.user_count(), 3U);
  EXPECT_TRUE(file.accepts("anna", "secret"));
  EXPECT_TRUE(file.accepts("bert", "other"));
  EXPECT_TRUE(file.accepts("carl", "old"));
}

TEST(crypt_password_file, denies_wrong_passwords_and_unknown_or_locked_users) {
  const std::string anna = "anna " + hash_of("secret", "$6$saltsalt$");
  const crypt_password_file file = file_of(anna + "\nlocked *\nlocked2 !\nfailed *0\nempty x\n");
  EXPECT_FALSE(file.accepts("anna", "Secret"));
  EXPECT_FALSE(file.accepts("anna", ""));
  EXPECT_FALSE(file.accepts("dora", "secret"));
  EXPECT_FALSE(file.accepts("", ""));
  EXPECT_FALSE(file.accepts("anna", std::string_view{"secret\0more", 11}));
  for (const char* user : {"locked", "locked2", "failed", "empty"}) {
    for (const char* password : {"", "*", "*0", "*1", "!", "x"}) EXPECT_FALSE(file.accepts(user, password)) << user;
  }
  EXPECT_FALSE(file_of("").accepts("anna", "secret"));
}

// Hashing takes time. If it were skipped for these users, the quick denial would reveal which users can log in.
TEST(crypt_password_file, checks_unknown_and_locked_users_against_a_real_hash_and_still_denies_them) {
  const std::string hash = hash_of("secret", "$6$saltsalt$");
  const crypt_password_file file = file_of("locked *\nanna " + hash + "\nlocked2 !\n");
  for (const char* user : {"unknown", "locked", "locked2"}) {
    EXPECT_EQ(file.hash_to_compare(user), hash) << user;
    EXPECT_FALSE(file.accepts(user, "secret")) << user;
  }
}

TEST(crypt_password_file, names_the_invalid_line) {
  const auto refusal = [](const char* text) {
    const auto parsed = crypt_password_file::parse(text, "/etc/passwords");
    return parsed ? "not refused" : parsed.error().message;
  };
  EXPECT_EQ(refusal("anna h\nbert\n"), "/etc/passwords line 2: expected one user and one hash, separated by a space");
  EXPECT_THAT(refusal("anna h more"), HasSubstr("line 1"));
  EXPECT_THAT(refusal("anna h\n\nanna h"), HasSubstr("line 3: user anna appears twice"));
}

TEST(crypt_password_file, may_have_a_byte_order_mark_and_crlf_lines) {
  const auto file = file_in_memory("\uFEFFanna " + hash_of("secret", "$6$saltsalt$") + "\r\n");
  const auto loaded = crypt_password_file::load(fmt::format("/proc/self/fd/{}", file.value().get()));
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_TRUE(loaded->accepts("anna", "secret"));
}

TEST(crypt_password_file, that_is_missing_gives_an_error_with_its_path) {
  const auto loaded = crypt_password_file::load("/nowhere/passwords");
  ASSERT_FALSE(loaded);
  EXPECT_THAT(loaded.error().message, HasSubstr("/nowhere/passwords"));
}

RC_GTEST_PROP(crypt_password_file, is_read_or_refused_with_any_content, (const std::string& text)) {
  const auto parsed = crypt_password_file::parse(text, "passwords");
  RC_ASSERT((parsed.has_value() || parsed.error().code == errc::invalid_argument));
}

TEST(crypt_password_worker, answers_on_its_own_thread) {
  std::promise<bool> right_accepted;
  std::promise<bool> wrong_accepted;
  crypt_password_worker worker{file_of("anna " + hash_of("secret", "$6$saltsalt$"))};
  worker.check("anna", "secret", [&](result<bool> accepted) { right_accepted.set_value(accepted.value_or(false)); });
  worker.check("anna", "guess", [&](result<bool> accepted) { wrong_accepted.set_value(accepted.value_or(true)); });
  EXPECT_TRUE(right_accepted.get_future().get());
  EXPECT_FALSE(wrong_accepted.get_future().get());
}

TEST(crypt_password_worker, refuses_checks_beyond_its_limit_and_answers_each_once) {
  std::size_t answered = 0;
  std::size_t refused = 0;
  constexpr std::size_t check_count = crypt_password_worker::waiting_max + 50;
  {
    // The promises must outlive the worker, because the worker's thread uses them.
    std::promise<void> started;
    std::promise<void> release;
    crypt_password_worker worker{file_of("anna " + hash_of("secret", "$6$saltsalt$"))};
    worker.check("", "", [&](result<bool>) {
      started.set_value();
      release.get_future().wait();
    });
    started.get_future().wait();
    for (std::size_t i = 0; i < check_count; ++i) {
      worker.check("anna", "guess", [&](result<bool> accepted) {
        ++answered;
        if (!accepted && accepted.error().code == errc::limit_exceeded) ++refused;
      });
    }
    EXPECT_EQ(refused, 50U);
    release.set_value();
  }
  EXPECT_EQ(answered, check_count);
}

}  // namespace
}  // namespace muster::grid::daemon
