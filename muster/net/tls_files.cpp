#include "muster/net/tls_files.hpp"

#include <sys/stat.h>

#include <chrono>
#include <ctime>
#include <system_error>
#include <utility>

#include <fmt/chrono.h>

#include "muster/base/refused.hpp"
#include "muster/net/tls_session.hpp"

namespace muster::net {
namespace {

/// How often to check the files for changes. It must not be shorter: some file systems store times in whole seconds, so
/// a second write within the same second could go unnoticed.
constexpr std::chrono::seconds tls_check_interval{1};

/// Makes relative paths independent of the working directory, which a program may change later.
config::property_map with_absolute_directory(config::property_map properties) {
  std::error_code ignored;
  auto& directory = properties["IceSSL.DefaultDir"];
  directory = std::filesystem::current_path(ignored) / directory;
  return properties;
}

std::string_view name_of(tls_use use) { return use == tls_use::https ? "https" : "cluster"; }

/// Fails if the renewed certificate has a different node name. A running node cannot change its name, and its peers
/// compare that name with the one in the certificate.
result<void> check_same_name(const X509* old_certificate, const X509* new_certificate) {
  const std::string old_name = node_name_in(old_certificate);
  const std::string new_name = node_name_in(new_certificate);
  if (new_name == old_name) return {};
  return fail(errc::invalid_argument,
              "IceSSL.CertFile: the certificate has the name '{}'; expected '{}', because a running node cannot change "
              "its name",
              new_name, old_name);
}

}  // namespace

tls_files::tls_files(config::property_map properties, tls_use use, event_log& log)
    : properties_{with_absolute_directory(std::move(properties))},
      use_{use},
      log_{log},
      in_use_{look()},
      last_seen_{in_use_} {}

result<void> tls_files::read() {
  auto context = make_tls_context(properties_, use_);
  if (!context) return fail(std::move(context).error());
  const mutex_guard lock{mutex_};
  current_ = *std::move(context);
  return {};
}

tls_context tls_files::current() const {
  const mutex_guard lock{mutex_};
  return current_;
}

result<void> tls_files::start(renewal_callback on_renewal) {
  on_renewal_ = std::move(on_renewal);
  try {
    thread_.emplace(os::strand::options{.name = "tls-files"});
  } catch (const refused& failure) {
    return fail(failure.cause());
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
  // Rejected files are read again at each check, because a certificate that is not valid yet becomes valid with time.
  const auto renewed = make_tls_context(properties_, use_);
  if (look() != seen) return;
  const auto taken = renewed.and_then([this](const tls_context& context) { return take(context); });
  if (taken) {
    in_use_ = seen;
    log_.write(event{severity::info, "tls_files_renewed"}
                   .with("used_by", name_of(use_))
                   .with("expires", fmt::format("{:%FT%TZ}", fmt::gmtime(*taken))));
  } else if (!std::exchange(has_warned_, true)) {
    log_.write(event{severity::warning, "tls_files_refused"}
                   .with("used_by", name_of(use_))
                   .with("message", "the changed TLS files were rejected, so the previous files stay in use; " +
                                        taken.error().message));
  }
}

result<std::int64_t> tls_files::take(const tls_context& renewed) {
  const std::int64_t now_s = std::time(nullptr);
  const tls_context previous = use_ == tls_use::https ? nullptr : current();
  auto needs = needs_of(use_);
  if (previous) {
    // Require that the node's own CAs trust the new certificate, unless they did not trust the previous one either.
    const auto before = check_certificate(*previous, properties_, {.trusted_by_own_cas = true}, now_s);
    if (before.found != cluster::certificate_status::verdict::lapsed) needs.trusted_by_own_cas = before.is_usable();
  }
  const auto status = check_certificate(*renewed, properties_, needs, now_s);
  if (!status.is_usable()) return fail(error{errc::invalid_argument, status.message});
  result<void> usable;
  if (previous) {
    usable = check_same_name(SSL_CTX_get0_certificate(previous.get()), SSL_CTX_get0_certificate(renewed.get()));
  }
  if (usable && on_renewal_) usable = on_renewal_(renewed);
  if (!usable) return fail(usable.error());
  const mutex_guard lock{mutex_};
  current_ = renewed;
  return status.expires_s;
}

tls_files::file_states tls_files::look() const {
  file_states out;
  const auto add = [&](const std::filesystem::path& file) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0) status = {};
    out[file] = {static_cast<std::int64_t>(status.st_dev), static_cast<std::int64_t>(status.st_ino), status.st_size,
                 status.st_ctim.tv_sec, status.st_ctim.tv_nsec};
  };
  const std::filesystem::path directory = config::value_of(properties_, "IceSSL.DefaultDir");
  for (const std::string_view property : {"IceSSL.CertFile", "IceSSL.KeyFile", "IceSSL.CAs"}) {
    const std::string name = config::value_of(properties_, property);
    if (name.empty() || (property == "IceSSL.CAs" && use_ == tls_use::https)) continue;
    add(directory / name);
    // `IceSSL.CAs` may be a directory. For a file, the iterator fails and the loop is empty.
    std::error_code ignored;
    for (std::filesystem::directory_iterator entry{directory / name, ignored}, end; entry != end;
         entry.increment(ignored)) {
      add(entry->path());
    }
  }
  return out;
}

}  // namespace muster::net
