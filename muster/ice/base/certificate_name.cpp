#include "muster/ice/base/certificate_name.hpp"

#include <cctype>
#include <charconv>
#include <cstddef>
#include <memory>
#include <string_view>

#include <IceSSL/IceSSL.h>

#include "muster/base/trim.hpp"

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

}  // namespace

std::string common_name_of(const std::string& distinguished_name) {
  std::string_view rest{distinguished_name};
  while (!rest.empty()) {
    const auto attribute = take_attribute(rest);
    const auto equals_sign = attribute.find('=');
    if (equals_sign == std::string_view::npos) continue;
    const auto type = trim(attribute.substr(0, equals_sign), " ");
    if (type.size() == 2 && std::toupper(static_cast<unsigned char>(type[0])) == 'C' &&
        std::toupper(static_cast<unsigned char>(type[1])) == 'N') {
      return decode_attribute_value(trim(attribute.substr(equals_sign + 1), " "));
    }
  }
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
  auto name = common_name_of(static_cast<std::string>((*certificate)->getSubjectDN()));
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
