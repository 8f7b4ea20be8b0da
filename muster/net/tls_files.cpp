#include "muster/net/tls_files.hpp"

#include <sys/stat.h>

#include <chrono>
#include <ctime>
#include <system_error>
#include <utility>

#include <openssl/err.h>

#include "muster/net/tls_session.hpp"

namespace muster::net {
namespace {

/// Some file systems keep times in whole seconds. With a shorter interval, a second write could go unnoticed there.
constexpr std::chrono::seconds tls_check_interval{1};

/// Makes relative paths independent of the working directory, which a program may change later.
config::property_map with_absolute_directory(config::property_map properties) {
  std::error_code ignored;
  auto& directory = properties["IceSSL.DefaultDir"];
  directory = std::filesystem::current_path(ignored) / directory;
  return properties;
}

std::string_view name_of(tls_use use) { return use == tls_use::cluster ? "cluster" : "https"; }

std::string expiry_of(const X509* certificate) {
  std::tm end{};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%FT%TZ", &end)};
}

result<void> check_validity(const X509* certificate) {
  if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(certificate), std::time(nullptr)) > 0) {
    return fail(errc::invalid_argument, "IceSSL.CertFile: the certificate is not valid yet");
  }
  if (ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate), std::time(nullptr)) < 0) {
    return fail(errc::invalid_argument, "IceSSL.CertFile: the certificate has expired");
  }
  return {};
}

/// A node keeps its name while it runs, and its peers compare that name with the certificate's.
result<void> check_same_name(const X509* old_certificate, const X509* new_certificate) {
  const std::string old_name = node_name_in(old_certificate);
  const std::string new_name = node_name_in(new_certificate);
  if (new_name == old_name) return {};
  return fail(errc::invalid_argument, "IceSSL.CertFile: the certificate has the name '{}'; expected '{}'", new_name,
              old_name);
}

}  // namespace

result<void> check_as_peer(SSL_CTX* context) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, static_cast<void*>(&chain));
  for (const char* purpose : {"ssl_server", "ssl_client"}) {
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> verifier{X509_STORE_CTX_new(),
                                                                                   &X509_STORE_CTX_free};
    if (!verifier || X509_STORE_CTX_init(verifier.get(), SSL_CTX_get_cert_store(context),
                                         SSL_CTX_get0_certificate(context), chain) != 1) {
      return fail(errc::limit_exceeded, "OpenSSL cannot verify the certificate: {}", take_tls_error());
    }
    X509_STORE_CTX_set_default(verifier.get(), purpose);
    if (const int depth = SSL_CTX_get_verify_depth(context); depth >= 0) {
      X509_STORE_CTX_set_depth(verifier.get(), depth);
    }
    if (X509_verify_cert(verifier.get()) != 1) {
      ERR_clear_error();
      return fail(errc::invalid_argument, "IceSSL.CertFile: a peer that trusts IceSSL.CAs would refuse it: {}",
                  X509_verify_cert_error_string(X509_STORE_CTX_get_error(verifier.get())));
    }
  }
  return {};
}

tls_files::tls_files(config::property_map properties, tls_use use, event_log& log)
    : properties_{with_absolute_directory(std::move(properties))},
      use_{use},
      log_{log},
      in_use_{look()},
      last_seen_{in_use_} {}

result<void> tls_files::read() {
  auto context = make_tls_context(properties_, use_);
  if (!context) return fail(std::move(context).error());
  const std::lock_guard lock{mutex_};
  current_ = *std::move(context);
  return {};
}

tls_context tls_files::current() const {
  const std::lock_guard lock{mutex_};
  return current_;
}

result<void> tls_files::start(renewal_callback on_renewal) {
  on_renewal_ = std::move(on_renewal);
  try {
    thread_.emplace(os::strand::options{.name = "tls-files"});
  } catch (const std::system_error& exception) {
    return fail(errc::limit_exceeded, "the thread that watches the files of TLS cannot start: {}", exception.what());
  }
  check_later();
  return {};
}

void tls_files::stop() {
  if (thread_) thread_->stop();
}

void tls_files::check_later() {
  thread_->at(os::now() + tls_check_interval, [this] {
    check();
    check_later();
  });
}

void tls_files::check() {
  const file_states seen = look();
  if (std::exchange(last_seen_, seen) != seen) {
    has_warned_ = false;
    return;
  }
  if (seen == in_use_) return;
  // Bad files are read at each check, because they can become good without a change: a certificate's validity begins.
  const auto renewed = make_tls_context(properties_, use_);
  if (look() != seen) return;
  const auto taken = renewed.and_then([this](const tls_context& context) { return take(context); });
  if (taken) {
    in_use_ = seen;
    log_.write(event{severity::info, "tls_files_renewed"}
                   .with("used_by", name_of(use_))
                   .with("expires", expiry_of(SSL_CTX_get0_certificate(renewed->get()))));
  } else if (!std::exchange(has_warned_, true)) {
    log_.write(event{severity::warning, "tls_files_refused"}
                   .with("used_by", name_of(use_))
                   .with("message", "the previous files stay in use; " + taken.error().message));
  }
}

result<void> tls_files::take(const tls_context& renewed) {
  const X509* const certificate = SSL_CTX_get0_certificate(renewed.get());
  const tls_context previous = current();
  auto usable = check_validity(certificate);
  if (usable && use_ == tls_use::cluster) {
    usable = check_as_peer(renewed.get());
    if (usable && previous) usable = check_same_name(SSL_CTX_get0_certificate(previous.get()), certificate);
  }
  if (usable && on_renewal_) usable = on_renewal_(renewed);
  if (!usable) return usable;
  const std::lock_guard lock{mutex_};
  current_ = renewed;
  return {};
}

tls_files::file_states tls_files::look() const {
  file_states out;
  const auto add = [&](const std::filesystem::path& file) {
    struct stat status {};
    if (::stat(file.c_str(), &status) != 0) status = {};
    out[file] = {static_cast<std::int64_t>(status.st_dev), static_cast<std::int64_t>(status.st_ino), status.st_size,
                 status.st_ctim.tv_sec, status.st_ctim.tv_nsec};
  };
  const std::filesystem::path directory = config::value_of(properties_, "IceSSL.DefaultDir");
  for (const std::string_view property : {"IceSSL.CertFile", "IceSSL.KeyFile", "IceSSL.CAs"}) {
    const std::string name = config::value_of(properties_, property);
    if (name.empty() || (property == "IceSSL.CAs" && use_ != tls_use::cluster)) continue;
    add(directory / name);
    // The authorities may be a directory. For a file, the iterator fails and the loop is empty.
    std::error_code ignored;
    for (std::filesystem::directory_iterator entry{directory / name, ignored}, end; entry != end;
         entry.increment(ignored)) {
      add(entry->path());
    }
  }
  return out;
}

}  // namespace muster::net
