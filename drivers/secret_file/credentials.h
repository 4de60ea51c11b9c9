/// A file with the one line by which a program logs in to an archive or a cluster.
/// threads: blocks on the file.
#pragma once

#include <string>

#include "fulmar/credentials.h"
#include "fulmar/result.h"

namespace fulmar::config {
struct CredentialLine;
}

namespace fulmar::drivers {

/// errors: kGeneric, one line: the file cannot be read, others can read it, or it has not one line of
/// PRINCIPAL SECRET [RESPONSE].
[[nodiscard]] Result<CredentialsSupplier> read_credentials(const std::string& path);
[[nodiscard]] CredentialsSupplier credentials_of(const config::CredentialLine& line);

}  // namespace fulmar::drivers
