#include "muster/ice/base/certificate_name.hpp"

#include <cctype>
#include <charconv>
#include <cstddef>
#include <memory>
#include <string_view>

#include <IceSSL/IceSSL.h>

namespace muster::ice {
namespace {

// Takes one attribute of a distinguished name, up to the next separator that is neither quoted nor escaped.
std::string_view take_attribute(std::string_view& rest) {
  bool quoted = false;
  for (std::size_t at = 0; at < rest.size(); ++at) {
    if (rest[at] == '\\') {
      ++at;
    } else if (rest[at] == '"') {
      quoted = !quoted;
    } else if (!quoted && (rest[at] == ',' || rest[at] == '+' || rest[at] == ';')) {
      const auto attribute = rest.substr(0, at);
      rest.remove_prefix(at + 1);
      return attribute;
    }
  }
  const auto attribute = rest;
  rest = {};
  return attribute;
}

// Reads the escape after a backslash: the character itself, or two hexadecimal digits that stand for a byte. Non-ASCII
// bytes are always written as hexadecimal digits.
char take_escaped(std::string_view value, std::size_t& at) {
  unsigned byte = 0;
  const auto* const digits = value.data() + at;
  if (at + 1 < value.size() && std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
    ++at;
    return static_cast<char>(byte);
  }
  return value[at];
}

std::string unquoted(std::string_view value) {
  std::string text;
  for (std::size_t at = 0; at < value.size(); ++at) {
    if (value[at] == '\\' && at + 1 < value.size()) {
      text.push_back(take_escaped(value, ++at));
    } else if (value[at] != '"') {
      text.push_back(value[at]);
    }
  }
  return text;
}

// The TLS layer of a connection; null without TLS.
std::shared_ptr<IceSSL::ConnectionInfo> tls_of(const Ice::ConnectionPtr& connection) {
  for (auto info = connection->getInfo(); info; info = info->underlying) {
    if (auto secure = std::dynamic_pointer_cast<IceSSL::ConnectionInfo>(info)) return secure;
  }
  return nullptr;
}

std::string_view trimmed(std::string_view text) {
  while (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  return text;
}

}  // namespace

std::string common_name_of(const std::string& distinguished_name) {
  std::string_view rest{distinguished_name};
  while (!rest.empty()) {
    const auto attribute = take_attribute(rest);
    const auto equals = attribute.find('=');
    if (equals == std::string_view::npos) continue;
    const auto type = trimmed(attribute.substr(0, equals));
    if (type.size() == 2 && std::toupper(static_cast<unsigned char>(type[0])) == 'C' &&
        std::toupper(static_cast<unsigned char>(type[1])) == 'N') {
      return unquoted(trimmed(attribute.substr(equals + 1)));
    }
  }
  return {};
}

result<IceSSL::CertificatePtr> received_certificate(const Ice::ConnectionPtr& connection) {
  try {
    const auto secure = tls_of(connection);
    if (!secure) return fail(errc::permission_denied, "the connection does not use TLS");
    if (secure->certs.empty()) return fail(errc::permission_denied, "the peer has sent no certificate");
    return secure->certs.front();
  } catch (const Ice::LocalException&) {
    return fail(errc::permission_denied, "the connection is closed");
  }
}

result<std::string> peer_common_name(const Ice::ConnectionPtr& connection) {
  const auto received = received_certificate(connection);
  if (!received) return fail(received.error());
  auto name = common_name_of(static_cast<std::string>((*received)->getSubjectDN()));
  if (name.empty()) return fail(errc::permission_denied, "the peer's certificate has no CN");
  return name;
}

bool is_anonymous(const Ice::ConnectionPtr& connection) {
  try {
    const auto secure = tls_of(connection);
    return secure && secure->certs.empty();
  } catch (const Ice::LocalException&) {
    return true;  // The connection is closed, so its peer can no longer be identified.
  }
}

std::string peer_certificate(const Ice::ConnectionPtr& connection) {
  if (!connection) return {};
  const auto received = received_certificate(connection);
  return received ? (*received)->encode() : std::string{};
}

}  // namespace muster::ice
