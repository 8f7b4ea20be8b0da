#include "muster/net/tls_files.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>

#include "muster/net/transport.test.hpp"
#include "tests/support/certificate_authority.hpp"

namespace muster::net {
namespace {

std::string certificate_text(const tls_context& context) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> memory{BIO_new(BIO_s_mem()), &BIO_free};
  PEM_write_bio_X509(memory.get(), SSL_CTX_get0_certificate(context.get()));
  std::string out(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), out.data(), static_cast<int>(out.size()));
  return out;
}

/// A node's files lie in `folder_`, and begin with a certificate for "a" from the authority `ours_`.
class renewed_tls_files : public ::testing::Test {
 protected:
  using issued = tests::certificate_authority::properties;

  renewed_tls_files() { install(first_); }

  static void run(const std::string& command) { ASSERT_EQ(std::system(command.c_str()), 0) << command; }
  static std::string content_of(const std::string& file) {
    std::ostringstream out;
    out << std::ifstream{file}.rdbuf();
    return out.str();
  }

  /// Each file is named after its property.
  [[nodiscard]] config::property_map properties() const {
    return {{"IceSSL.DefaultDir", folder_.path()},
            {"IceSSL.CAs", "IceSSL.CAs"},
            {"IceSSL.CertFile", "IceSSL.CertFile"},
            {"IceSSL.KeyFile", "IceSSL.KeyFile"}};
  }
  void write_in_place(const std::string& name, const std::string& content) const {
    std::ofstream{folder_.path() / name} << content;
  }
  /// Replaces the files by renaming.
  void install(const issued& files) const {
    for (const auto& [name, source] : files) {
      write_in_place("new", content_of(source));
      std::filesystem::rename(folder_.path() / "new", folder_.path() / name);
    }
  }

  tls_files& watch(tls_use use = tls_use::cluster) {
    files_.emplace(properties(), use, log_);
    EXPECT_TRUE(files_->read());
    return *files_;
  }
  /// Checks more often than a change needs, so that a repeated warning would show.
  void settle() {
    for (int i = 0; i < 4; ++i) files_->check();
  }
  [[nodiscard]] bool shows(const issued& files) const {
    return certificate_text(files_->current()) == content_of(files.at("IceSSL.CertFile"));
  }
  [[nodiscard]] std::ptrdiff_t count_lines(std::string_view part) const {
    return std::ranges::count_if(log_.lines(), [&](const auto& line) { return line.find(part) != std::string::npos; });
  }
  /// Expects that the present files are refused with one warning, and that good ones are taken afterwards.
  void expect_refusal(std::string_view reason) {
    settle();
    EXPECT_TRUE(shows(first_));
    EXPECT_EQ(log_.lines().size(), 1U);
    EXPECT_EQ(count_lines("tls_files_refused"), 1);
    EXPECT_EQ(count_lines(reason), 1) << ::testing::PrintToString(log_.lines());
    const auto good = ours_.issue("/CN=a");
    install(good);
    settle();
    EXPECT_TRUE(shows(good));
    EXPECT_EQ(count_lines("tls_files_renewed"), 1);
  }
  /// Signs the first key again, with further options of `openssl x509`.
  void sign_again(const std::string& options) const {
    const std::string authority = std::filesystem::path{first_.at("IceSSL.CAs")}.replace_extension();
    const std::string request = std::filesystem::path{first_.at("IceSSL.CertFile")}.replace_extension("csr");
    run(
        fmt::format("cd {0} && openssl x509 -req -in {1} -CA {2}.pem -CAkey {2}.key -CAcreateserial {3} "
                    "-out IceSSL.CertFile 2>/dev/null",
                    folder_.path().string(), request, authority, options));
  }

  tests::certificate_authority ours_{"ours"};
  const issued first_{ours_.issue("/CN=a")};
  tests::scratch_directory folder_;
  tests::event_recorder log_;
  std::optional<tls_files> files_;
};

TEST_F(renewed_tls_files, are_not_ignored_by_a_running_node_and_its_connections_stay) {
  const auto options = [](config::property_map files) {
    return transport_options{.listen = "ssl -h 127.0.0.1", .properties = std::move(files)};
  };
  const testing::test_node a{options(properties())};
  const testing::test_node old_peer{options(ours_.issue("/CN=b"))};
  a.send(old_peer.address, "before");
  ASSERT_TRUE(old_peer.receiver->wait_for_frames(1));

  // The new peer and `a` accept each other only if `a` has taken all three files.
  tests::certificate_authority successor{"successor"};
  const testing::test_node new_peer{options(successor.issue("/CN=c"))};
  install(successor.issue("/CN=a"));
  ASSERT_TRUE(a.log.wait_for("tls_files_renewed", "used_by=cluster"));
  new_peer.send(a.address, "incoming");
  EXPECT_TRUE(a.receiver->wait_for_frames(1));
  a.send(new_peer.address, "outgoing");
  EXPECT_TRUE(new_peer.receiver->wait_for_frames(1));
  a.send(old_peer.address, "after");
  EXPECT_TRUE(old_peer.receiver->wait_for_frames(2));
}

TEST_F(renewed_tls_files, are_not_read_again_without_a_change) {
  const auto before = watch().current();
  settle();
  EXPECT_EQ(files_->current(), before);
  EXPECT_TRUE(log_.lines().empty());
}

TEST_F(renewed_tls_files, cause_no_warning_if_they_are_written_in_place_one_by_one) {
  watch();
  const auto second = ours_.issue("/CN=a");
  for (const char* name : {"IceSSL.CertFile", "IceSSL.KeyFile"}) {
    write_in_place(name, content_of(second.at(name)));
    files_->check();
    EXPECT_TRUE(shows(first_));
  }
  settle();
  EXPECT_TRUE(shows(second));
  EXPECT_EQ(log_.lines().size(), 1U);
  EXPECT_EQ(count_lines("tls_files_renewed"), 1);
}

TEST_F(renewed_tls_files, are_taken_when_a_symbolic_link_to_their_directory_is_swapped) {
  // This is the layout of a Kubernetes volume.
  const auto publish = [&](const std::string& version, const issued& files) {
    std::filesystem::create_directory(folder_.path() / version);
    for (const auto& [name, source] : files) write_in_place(fmt::format("{}/{}", version, name), content_of(source));
    std::filesystem::create_directory_symlink(version, folder_.path() / "..data_tmp");
    std::filesystem::rename(folder_.path() / "..data_tmp", folder_.path() / "..data");
  };
  publish("..1", first_);
  for (const auto& [name, source] : first_) {
    std::filesystem::remove(folder_.path() / name);
    std::filesystem::create_symlink("..data/" + name, folder_.path() / name);
  }
  watch();
  const auto second = ours_.issue("/CN=a");
  publish("..2", second);
  settle();
  EXPECT_TRUE(shows(second));
}

TEST_F(renewed_tls_files, are_taken_when_a_file_in_the_directory_of_authorities_changes) {
  run(
      fmt::format("cd {} && mv IceSSL.CAs ca.pem && mkdir IceSSL.CAs && mv ca.pem IceSSL.CAs && "
                  "openssl rehash IceSSL.CAs",
                  folder_.path().string()));
  const auto before = watch().current();
  write_in_place("IceSSL.CAs/ca.pem", content_of(first_.at("IceSSL.CAs")) + "\n");
  settle();
  EXPECT_NE(files_->current(), before);
}

TEST_F(renewed_tls_files, are_found_after_the_program_has_changed_its_working_directory) {
  auto relative = properties();
  relative.erase("IceSSL.DefaultDir");
  const auto original = std::filesystem::current_path();
  std::filesystem::current_path(folder_.path());
  files_.emplace(relative, tls_use::cluster, log_);
  std::filesystem::current_path(original);
  ASSERT_TRUE(files_->read());
  const auto second = ours_.issue("/CN=a");
  install(second);
  settle();
  EXPECT_TRUE(shows(second));
}

TEST_F(renewed_tls_files, are_refused_while_the_key_is_still_the_old_one) {
  watch();
  install({{"IceSSL.CertFile", ours_.issue("/CN=a").at("IceSSL.CertFile")}});
  expect_refusal("IceSSL.KeyFile");
}

TEST_F(renewed_tls_files, are_refused_if_one_is_missing) {
  watch();
  std::filesystem::remove(folder_.path() / "IceSSL.CAs");
  expect_refusal("No such file");
}

TEST_F(renewed_tls_files, are_refused_if_one_is_cut_short) {
  watch();
  std::filesystem::resize_file(folder_.path() / "IceSSL.CertFile", 100);
  expect_refusal("expected the file of a certificate");
}

TEST_F(renewed_tls_files, are_refused_if_the_certificate_has_expired) {
  watch(tls_use::https);
  // OpenSSL 3.4 refuses a negative number of days, and takes dates instead. The program may be older than the library.
  const bool takes_dates = std::system("openssl x509 -help 2>&1 | grep -q not_after") == 0;
  sign_again(takes_dates ? "-not_before 20200101000000Z -not_after 20200102000000Z" : "-days -1");
  expect_refusal("has expired");
}

TEST_F(renewed_tls_files, are_refused_if_the_certificate_is_not_valid_yet) {
  watch(tls_use::https);
  // Before OpenSSL 3.4, only `openssl ca` takes a start date.
  write_in_place("index", "");
  write_in_place("ca.conf", "[ours]\ndatabase=index\nserial=serial\npolicy=names\n[names]\ncommonName=supplied\n");
  const std::string authority = std::filesystem::path{first_.at("IceSSL.CAs")}.replace_extension();
  const std::string request = std::filesystem::path{first_.at("IceSSL.CertFile")}.replace_extension("csr");
  run(
      fmt::format("cd {0} && openssl ca -batch -config ca.conf -name ours -in {1} -cert {2}.pem -keyfile {2}.key "
                  "-md sha256 -create_serial -startdate 29990101000000Z -enddate 29990102000000Z "
                  "-notext -outdir . -out IceSSL.CertFile 2>/dev/null",
                  folder_.path().string(), request, authority));
  expect_refusal("is not valid yet");
}

TEST_F(renewed_tls_files, are_refused_if_the_certificate_has_another_nodes_name) {
  watch();
  install(ours_.issue("/CN=b"));
  expect_refusal("the name 'b'; expected 'a'");
}

TEST_F(renewed_tls_files, are_refused_if_the_certificate_is_only_for_servers) {
  watch();
  write_in_place("extensions", "extendedKeyUsage=serverAuth\n");
  sign_again("-extfile extensions");
  expect_refusal("certificate purpose");
}

TEST_F(renewed_tls_files, are_refused_if_the_authorities_do_not_know_the_certificate) {
  watch();
  install(tests::certificate_authority{"theirs"}.trust());
  expect_refusal("unable to get local issuer");
}

TEST_F(renewed_tls_files, of_a_guest_are_not_refused_for_lack_of_server_authentication) {
  watch(tls_use::guest);
  write_in_place("extensions", "extendedKeyUsage=clientAuth\n");
  sign_again("-extfile extensions");
  settle();
  EXPECT_EQ(count_lines("tls_files_renewed"), 1);
}

TEST_F(renewed_tls_files, of_a_guest_are_refused_if_they_lose_the_trust_of_its_authorities) {
  watch(tls_use::guest);
  install(tests::certificate_authority{"theirs"}.trust());
  expect_refusal("unable to get local issuer");
}

TEST_F(renewed_tls_files, of_https_are_refused_if_the_certificate_is_only_for_clients) {
  watch(tls_use::https);
  write_in_place("extensions", "extendedKeyUsage=clientAuth\n");
  sign_again("-extfile extensions");
  expect_refusal("serverAuth");
}

TEST_F(renewed_tls_files, cause_a_new_warning_if_they_are_bad_again) {
  watch();
  for (const char* content : {"bad", "still bad"}) {
    write_in_place("IceSSL.KeyFile", content);
    settle();
  }
  EXPECT_EQ(count_lines("tls_files_refused"), 2);
}

TEST_F(renewed_tls_files, are_tried_again_after_a_refusal_that_passes_without_a_change) {
  int attempts = 0;
  const auto refuse_first = [&](const tls_context&) -> result<void> {
    if (++attempts == 1) return fail(errc::unavailable, "not now");
    return {};
  };
  watch();
  install(ours_.issue("/CN=a"));
  ASSERT_TRUE(files_->start(refuse_first));
  EXPECT_TRUE(log_.wait_for("tls_files_refused", "not now"));
  EXPECT_TRUE(log_.wait_for("tls_files_renewed"));
  files_->stop();
}

TEST_F(renewed_tls_files, of_https_may_have_any_name_and_authority) {
  watch(tls_use::https);
  tests::certificate_authority theirs{"theirs"};
  auto second = theirs.issue("/CN=grid.example");
  second.erase("IceSSL.CAs");
  std::filesystem::remove(folder_.path() / "IceSSL.CAs");
  install(second);
  settle();
  EXPECT_TRUE(shows(second));
}

}  // namespace
}  // namespace muster::net
