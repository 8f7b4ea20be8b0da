#include "muster/ice/base/certificate_name.hpp"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <memory>
#include <string_view>

#include <Ice/Properties.h>
#include <IceSSL/IceSSL.h>

#include "muster/base/ascii.hpp"
#include "muster/base/trim.hpp"
#include "muster/ice/base/certificate_subject.hpp"

namespace muster::ice {
namespace {

// Removes the first attribute, such as "O=Test", from the distinguished name `rest` and returns it. A quoted or escaped
// separator does not end the attribute.
std::string_view take_attribute(std::string_view& rest) {
  bool in_quotes = false;
  for (std::size_t i = 0; i < rest.size(); ++i) {
    if (rest[i] == '\\') {
      ++i;
    } else if (rest[i] == '"') {
      in_quotes = !in_quotes;
    } else if (!in_quotes && (rest[i] == ',' || rest[i] == '+' || rest[i] == ';')) {
      const auto attribute = rest.substr(0, i);
      rest.remove_prefix(i + 1);
      return attribute;
    }
  }
  const auto attribute = rest;
  rest = {};
  return attribute;
}

// Decodes what follows a backslash, starting at `index`: either one literal character, or two hexadecimal digits
// that stand for a byte. Non-ASCII bytes always come as digits. Leaves `index` at the last character that it has read.
char take_escaped(std::string_view value, std::size_t& index) {
  unsigned byte = 0;
  const auto* const digits = value.data() + index;
  if (index + 1 < value.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
    ++index;
    return static_cast<char>(byte);
  }
  return value[index];
}

std::string decode_attribute_value(std::string_view value) {
  std::string text;
  for (std::size_t index = 0; index < value.size(); ++index) {
    if (value[index] == '\\' && index + 1 < value.size()) {
      text.push_back(take_escaped(value, ++index));
    } else if (value[index] != '"') {
      text.push_back(value[index]);
    }
  }
  return text;
}

// The TLS layer of a connection; null without TLS.
std::shared_ptr<IceSSL::ConnectionInfo> tls_connection_info(const Ice::ConnectionPtr& connection) {
  for (auto info = connection->getInfo(); info; info = info->underlying) {
    if (auto tls = std::dynamic_pointer_cast<IceSSL::ConnectionInfo>(info)) return tls;
  }
  return nullptr;
}

// Whether a trusted CA has signed the peer's certificate. This check is needed because Ice accepts unverified
// certificates if `IceSSL.VerifyPeer` is 0.
bool is_verified(const Ice::ConnectionPtr& connection) {
  try {
    const auto tls = tls_connection_info(connection);
    return tls && tls->verified;
  } catch (const Ice::LocalException&) {
    return false;
  }
}

}  // namespace

std::vector<std::string> attribute_values_of(const std::string& distinguished_name, std::string_view type) {
  std::vector<std::string> values;
  std::string_view rest{distinguished_name};
  while (!rest.empty()) {
    const auto attribute = take_attribute(rest);
    const auto equals_sign = attribute.find('=');
    if (equals_sign != std::string_view::npos && in_lower_case(trim(attribute.substr(0, equals_sign), " ")) == type) {
      values.push_back(decode_attribute_value(trim(attribute.substr(equals_sign + 1), " ")));
    }
  }
  return values;
}

std::string common_name_of(const std::string& distinguished_name) {
  const auto names = attribute_values_of(distinguished_name, "cn");
  return names.empty() ? "" : names.front();
}

bool requires_roles(const Ice::Communicator& communicator) {
  return communicator.getProperties()->getPropertyAsInt("Muster.Tls.RequireRoles") > 0;
}

result<void> check_role(const Ice::ConnectionPtr& connection, peer_kind kind,
                        std::optional<std::string_view> claimed_name) {
  const bool is_replica = kind == peer_kind::replica;
  const auto refuse = [&](const std::string& reason) {
    return fail(
        errc::permission_denied, "Muster.Tls.RequireRoles requires a certificate with the role {} from {}, but {}",
        is_replica ? "'server'" : "'agent' or 'server'",
        claimed_name ? fmt::format("{} '{}'", is_replica ? "replica" : "node", *claimed_name) : "a replica", reason);
  };
  const auto certificate = received_certificate(connection);
  if (!certificate) return refuse(certificate.error().message);
  if (!is_verified(connection)) return refuse("the peer's certificate is not verified; check IceSSL.VerifyPeer");
  const auto subject = subject_text(**certificate);
  const auto name = common_name_of(subject);
  const auto units = attribute_values_of(subject, "ou");
  if (std::ranges::count(units, "server") == 0) {
    if (std::ranges::count(units, "agent") == 0) {
      return refuse(fmt::format("the certificate of '{}' has no role", name));
    }
    if (is_replica) return refuse(fmt::format("the certificate of '{}' was made for a client agent", name));
  }
  if (claimed_name && *claimed_name != name) return refuse(fmt::format("its certificate was made for '{}'", name));
  return {};
}

result<IceSSL::CertificatePtr> received_certificate(const Ice::ConnectionPtr& connection) {
  try {
    const auto tls = tls_connection_info(connection);
    if (!tls) return fail(errc::permission_denied, "the connection does not use TLS");
    if (tls->certs.empty()) return fail(errc::permission_denied, "the peer has sent no certificate");
    return tls->certs.front();
  } catch (const Ice::LocalException&) {
    return fail(errc::permission_denied, "the connection is closed");
  }
}

result<std::string> peer_common_name(const Ice::ConnectionPtr& connection) {
  const auto certificate = received_certificate(connection);
  if (!certificate) return fail(certificate.error());
  auto name = common_name_of(subject_text(**certificate));
  if (name.empty()) return fail(errc::permission_denied, "the peer's certificate has no CN");
  return name;
}

bool is_anonymous(const Ice::ConnectionPtr& connection) {
  try {
    const auto tls = tls_connection_info(connection);
    return tls && tls->certs.empty();
  } catch (const Ice::LocalException&) {
    return true;  // The connection is closed, so its peer can no longer be identified.
  }
}

std::string peer_certificate(const Ice::ConnectionPtr& connection) {
  if (!connection) return {};
  const auto certificate = received_certificate(connection);
  return certificate ? (*certificate)->encode() : std::string{};
}

}  // namespace muster::ice
