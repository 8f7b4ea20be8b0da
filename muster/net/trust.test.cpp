#include <openssl/ssl.h>

#include "muster/net/transport.test.hpp"
#include "tests/support/certificate_authority.hpp"

namespace muster::net {
namespace {

using cluster::send_outcome;
using testing::channel;
using testing::eventually;
using testing::test_node;
using testing::text_of;

transport_options tls_options(config::property_map properties) {
  transport_options settings;
  settings.listen = "ssl -h 127.0.0.1";
  settings.properties = std::move(properties);
  return settings;
}

/// Whether the node greets a TLS client that shows this certificate, if any, and checks nothing itself.
bool welcomes(const test_node& node, const config::property_map& client) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context{SSL_CTX_new(TLS_client_method()), &SSL_CTX_free};
  SSL_CTX_set_quiet_shutdown(context.get(), 1);
  if (client.contains("IceSSL.CertFile")) {
    EXPECT_EQ(SSL_CTX_use_certificate_chain_file(context.get(), client.at("IceSSL.CertFile").c_str()), 1);
    EXPECT_EQ(SSL_CTX_use_PrivateKey_file(context.get(), client.at("IceSSL.KeyFile").c_str(), SSL_FILETYPE_PEM), 1);
  }
  const std::unique_ptr<BIO, decltype(&BIO_free_all)> stream{BIO_new_ssl_connect(context.get()), &BIO_free_all};
  BIO_set_conn_hostname(stream.get(), ("127.0.0.1:" + node.port()).data());
  char first = 0;
  return BIO_read(stream.get(), &first, 1) == 1;
}

void run_shell(const std::string& command) { ASSERT_EQ(std::system(command.c_str()), 0) << command; }

class cluster_trust : public ::testing::Test {
 protected:
  static tests::certificate_authority& authority() {
    static tests::certificate_authority instance{"ours"};
    return instance;
  }
};

TEST_F(cluster_trust, frames_come_with_the_name_in_the_senders_certificate) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  EXPECT_TRUE(a.address.starts_with("ssl -h 127.0.0.1 -p ")) << a.address;
  for (const auto kind : {channel::membership, channel::gossip, channel::actors}) {
    ASSERT_EQ(a.send(b.address, "from a", kind), send_outcome::accepted);
    ASSERT_EQ(b.send(a.address, "from b", kind), send_outcome::accepted);
  }
  ASSERT_TRUE(b.receiver->wait_for_frames(3));
  ASSERT_TRUE(a.receiver->wait_for_frames(3));
  for (const auto& frame : b.receiver->received()) EXPECT_EQ(frame.name, "a");
  for (const auto& frame : a.receiver->received()) EXPECT_EQ(frame.name, "b");
}

TEST_F(cluster_trust, frames_of_all_sizes_arrive_intact_although_they_fill_the_socket) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  std::vector<std::string> sent;
  for (std::size_t i = 0; i < 300; ++i) {
    sent.emplace_back(i % 25 == 0 ? 1'000'000 : 10 * i, static_cast<char>('a' + i % 26));
    ASSERT_EQ(a.send(b.address, sent.back()), send_outcome::accepted);
  }
  ASSERT_TRUE(b.receiver->wait_for_frames(sent.size()));
  EXPECT_TRUE(std::ranges::equal(b.receiver->received(), sent, {}, text_of));
}

TEST_F(cluster_trust, an_alternative_name_takes_precedence_over_the_common_name) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=host7.example", "URI:https://example.org,URI:muster:a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_EQ(b.receiver->received().front().name, "a");
}

TEST_F(cluster_trust, the_last_of_several_common_names_counts) {
  const test_node a{tls_options(authority().issue("/CN=users/CN=a"))};
  a.send(a.address, "x");
  ASSERT_TRUE(a.receiver->wait_for_frames(1));
  EXPECT_EQ(a.receiver->received().front().name, "a");
}

TEST_F(cluster_trust, a_chain_may_have_up_to_eight_intermediate_authorities) {
  const test_node a{tls_options(authority().issue("/CN=a"))};
  const tests::scratch_directory folder;
  std::string issuer = std::filesystem::path{authority().trust().at("IceSSL.CAs")}.replace_extension();
  for (int intermediates = 0; intermediates <= 9; ++intermediates) {
    const std::string file = folder.path() / std::to_string(intermediates);
    // By default, `req -x509` makes a certificate that may issue others.
    run_shell(
        fmt::format("openssl req -x509 -newkey ed25519 -nodes -subj /CN={2} -CA {1}.pem -CAkey {1}.key "
                    "-keyout {0}.key -out {0}.pem 2>/dev/null && cat {1}.pem >>{0}.pem",
                    file, issuer, intermediates));
    EXPECT_EQ(welcomes(a, {{"IceSSL.CertFile", file + ".pem"}, {"IceSSL.KeyFile", file + ".key"}}), intermediates <= 8);
    issuer = file;
  }
}

TEST_F(cluster_trust, a_key_may_have_a_password_and_lie_in_the_certificates_file) {
  const auto issued = authority().issue("/CN=a");
  const tests::scratch_directory folder;
  run_shell(
      fmt::format("cd {0} && openssl pkcs12 -export -in {1} -inkey {2} -passout pass:secret -out a.p12 && "
                  "openssl pkey -in {2} -aes128 -passout pass:secret | cat {1} - >a.pem",
                  folder.path().string(), issued.at("IceSSL.CertFile"), issued.at("IceSSL.KeyFile")));
  for (const char* file : {"a.p12", "a.pem"}) {
    auto properties = authority().trust();
    properties.insert({{"IceSSL.DefaultDir", folder.path()}, {"IceSSL.CertFile", file}, {"IceSSL.Password", "secret"}});
    test_node a{tls_options(properties)};
    EXPECT_TRUE(welcomes(a, issued)) << file;
    properties["IceSSL.Password"] = "wrong";
    EXPECT_FALSE(testing::make_tested_transport(tls_options(properties), a.log)) << file;
  }
}

TEST_F(cluster_trust, frames_are_dropped_if_the_certificate_has_no_name) {
  const test_node a{tls_options(authority().issue("/O=Test"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(b.log.wait_for("node_unnamed"));
  EXPECT_EQ(b.transport->counters().unnamed, 1U);
  EXPECT_TRUE(b.receiver->received().empty());
}

TEST_F(cluster_trust, no_frames_are_exchanged_with_a_node_of_another_authority) {
  tests::certificate_authority other_authority{"theirs"};
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node intruder{tls_options(other_authority.issue("/O=Test/CN=a"))};
  EXPECT_FALSE(welcomes(a, other_authority.issue("/O=Test/CN=b")));
  ASSERT_EQ(intruder.send(a.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(intruder.receiver->wait_for_loss(a.address));
  ASSERT_EQ(a.send(intruder.address, "x"), send_outcome::accepted);
  EXPECT_TRUE(a.receiver->wait_for_loss(intruder.address));
  EXPECT_TRUE(a.log.wait_for("node_not_reached", intruder.address));
  EXPECT_TRUE(a.receiver->received().empty());
  EXPECT_TRUE(intruder.receiver->received().empty());
}

TEST_F(cluster_trust, a_peer_without_a_certificate_or_without_tls_is_refused) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  EXPECT_FALSE(welcomes(a, authority().trust()));
  EXPECT_TRUE(welcomes(a, authority().issue("/O=Test/CN=b")));

  const test_node plain{{.connect_timeout = std::chrono::milliseconds{200}}};
  const std::string port = a.address.substr(a.address.find("-p"));
  ASSERT_EQ(plain.send("tcp -h 127.0.0.1 " + port, "x"), send_outcome::accepted);
  EXPECT_TRUE(plain.receiver->wait_for_loss("tcp -h 127.0.0.1 " + port));
  EXPECT_TRUE(a.receiver->received().empty());
}

TEST_F(cluster_trust, nothing_is_sent_to_a_node_with_an_unexpected_name) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  a.transport->expect(b.address, "c");
  ASSERT_EQ(a.send(b.address, "for c"), send_outcome::accepted);
  EXPECT_TRUE(a.log.wait_for("node_misnamed", b.address, "'b'", "'c'"));
  EXPECT_TRUE(a.receiver->wait_for_loss(b.address));
  EXPECT_GE(a.transport->counters().misnamed, 1U);
  EXPECT_TRUE(b.receiver->received().empty());
  EXPECT_TRUE(eventually([&] { return a.transport->in_flight_bytes(b.address, channel::gossip) == 0; }));

  a.transport->expect(b.address, "b");
  ASSERT_TRUE(eventually(
      [&] { return a.send(b.address, "for b") == send_outcome::accepted && !b.receiver->received().empty(); }));
  EXPECT_EQ(text_of(b.receiver->received().front()), "for b");
}

TEST_F(cluster_trust, a_node_is_reached_although_a_third_node_answers_at_its_first_endpoint) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  const test_node c{tls_options(authority().issue("/O=Test/CN=c"))};
  const std::string address = c.address + ':' + b.address;
  a.transport->expect(address, "b");
  ASSERT_EQ(a.send(address, "for b"), send_outcome::accepted);
  EXPECT_TRUE(b.receiver->wait_for_frames(1));
  EXPECT_TRUE(c.receiver->received().empty());
}

TEST_F(cluster_trust, a_connection_is_closed_when_the_expected_name_changes) {
  const test_node a{tls_options(authority().issue("/O=Test/CN=a"))};
  const test_node b{tls_options(authority().issue("/O=Test/CN=b"))};
  ASSERT_EQ(a.send(b.address, "x"), send_outcome::accepted);
  ASSERT_TRUE(b.receiver->wait_for_frames(1));
  a.transport->expect(b.address, "b");
  EXPECT_EQ(a.transport->counters().misnamed, 0U);
  a.transport->expect(b.address, "c");
  EXPECT_TRUE(a.receiver->wait_for_loss(b.address));
  EXPECT_EQ(a.transport->counters().misnamed, 1U);
}

TEST_F(cluster_trust, missing_tls_properties_are_named) {
  tests::event_recorder log;
  const auto error_for = [&](config::property_map properties) {
    auto settings = tls_options(std::move(properties));
    settings.now = testing::steady_now;
    const auto transport = testing::make_tested_transport(std::move(settings), log);
    return transport ? std::string{} : transport.error().message;
  };
  auto valid = authority().issue("/O=Test/CN=a");
  EXPECT_EQ(error_for(valid), "");
  EXPECT_NE(error_for(authority().trust()).find("IceSSL.CertFile is not set"), std::string::npos);
  auto without_authority = valid;
  without_authority.erase("IceSSL.CAs");
  EXPECT_NE(error_for(without_authority).find("IceSSL.CAs is not set"), std::string::npos);
  auto without_verification = valid;
  without_verification["IceSSL.VerifyPeer"] = "0";
  EXPECT_EQ(error_for(without_verification),
            "IceSSL.VerifyPeer is '0'; it must be 2, because the nodes of a cluster verify each other's certificates");
  auto missing_file = valid;
  missing_file["IceSSL.CertFile"] = "/nowhere.pem";
  EXPECT_NE(error_for(missing_file).find("/nowhere.pem"), std::string::npos) << error_for(missing_file);
}

}  // namespace
}  // namespace muster::net
