#pragma once

namespace muster::apps {

/// The tarball has Debian's OpenSSL, which looks for the trusted certificates in a folder that other distributions
/// lack. On such a machine this function points it to the machine's own file, unless SSL_CERT_FILE or SSL_CERT_DIR is
/// set. The programs that a node starts notice nothing of it. Call it before the process starts a thread.
void find_trusted_certificates();

}  // namespace muster::apps
