#include "muster/ice/transport/node_certificate.hpp"

#include <memory>
#include <string_view>

#include <IceSSL/IceSSL.h>

#include "muster/ice/base/certificate_name.hpp"
#include "muster/ice/base/certificate_subject.hpp"

namespace muster::ice {
namespace {

constexpr std::string_view uri_scheme = "muster:";
constexpr int uri_kind = 6;  // uniformResourceIdentifier of GeneralName: RFC 5280, section 4.2.1.6

}  // namespace

result<std::string> node_name_in_certificate(const Ice::ConnectionPtr& connection) {
  const auto received = received_certificate(connection);
  if (!received) return fail(received.error());
  const auto& certificate = **received;
  for (const auto& [kind, value] : certificate.getSubjectAlternativeNames()) {
    if (kind == uri_kind && value.starts_with(uri_scheme) && value.size() > uri_scheme.size()) {
      return value.substr(uri_scheme.size());
    }
  }
  auto name = common_name_of(subject_text(certificate));
  if (name.empty()) {
    return fail(errc::permission_denied,
                "the peer's certificate names no node: it has neither an alternative name 'URI:muster:NAME' nor a CN");
  }
  return name;
}

}  // namespace muster::ice
