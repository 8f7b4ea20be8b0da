#pragma once

#include <string>

#include <openssl/err.h>

#include "muster/os/file.hpp"

namespace muster::os {

/// Returns the first reason in this thread's queue of OpenSSL errors, and clears the queue. It is inline so that only
/// its callers need to link OpenSSL.
[[nodiscard]] inline std::string take_openssl_error() {
  const auto code = ERR_get_error();
  ERR_clear_error();
  if (ERR_SYSTEM_ERROR(code)) return system_message(ERR_GET_REASON(code));
  const char* const reason = ERR_reason_error_string(code);
  return reason != nullptr ? reason : "no reason given";
}

}  // namespace muster::os
