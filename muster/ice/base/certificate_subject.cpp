#include "muster/ice/base/certificate_subject.hpp"

#include <memory>

#include <IceSSL/OpenSSL.h>
#include <openssl/x509.h>

namespace muster::ice {

std::string subject_text(const IceSSL::Certificate& certificate) {
  const X509* const native = dynamic_cast<const IceSSL::OpenSSL::Certificate&>(certificate).getCert();
  const std::unique_ptr<BIO, decltype(&BIO_free)> memory{BIO_new(BIO_s_mem()), &BIO_free};
  if (!memory || X509_NAME_print_ex(memory.get(), X509_get_subject_name(native), 0, XN_FLAG_RFC2253) < 0) return {};
  std::string out(BIO_ctrl_pending(memory.get()), '\0');
  BIO_read(memory.get(), out.data(), static_cast<int>(out.size()));
  return out;
}

}  // namespace muster::ice
