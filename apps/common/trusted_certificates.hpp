#pragma once

namespace muster::apps {

/// Points OpenSSL to this machine's trusted certificates if its default location does not exist. The release tarball
/// bundles Debian's OpenSSL, whose default directory is missing on other distributions. Does nothing if SSL_CERT_FILE
/// or SSL_CERT_DIR is set. Programs that a node starts do not inherit the setting. Call it before starting any thread.
void find_trusted_certificates();

}  // namespace muster::apps
