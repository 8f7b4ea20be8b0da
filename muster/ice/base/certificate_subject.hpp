#pragma once

#include <string>

#include <IceSSL/IceSSL.h>

namespace muster::ice {

/// The subject in the syntax of RFC 2253. Unlike IceSSL's `getSubjectDN`, it does not throw if a value contains '='.
[[nodiscard]] std::string subject_text(const IceSSL::Certificate& certificate);

}  // namespace muster::ice
