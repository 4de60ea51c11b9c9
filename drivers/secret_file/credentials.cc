#include "drivers/secret_file/credentials.h"

#include <span>
#include <string_view>
#include <vector>

#include "config/credential_lines.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::drivers {
namespace {

std::vector<std::byte> bytes_of(std::string_view text) {
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

}  // namespace

Result<CredentialsSupplier> read_credentials(const std::string& path) {
    FULMAR_TRY(text, read_secret_file(path, Readers::kOwnerAndGroup));
    const auto lines = config::parse_credential_lines(text);
    if (!lines) {
        return fail(ErrorCode::kGeneric, path + ": " + lines.error().message);
    }
    if (lines->size() != 1) {
        return fail(ErrorCode::kGeneric,
            path + " names " + std::to_string(lines->size()) +
                " principals; write one line into it: PRINCIPAL SECRET, or PRINCIPAL SECRET RESPONSE");
    }
    return credentials_of(lines->front());
}

CredentialsSupplier credentials_of(const config::CredentialLine& line) {
    CredentialsSupplier supplier;
    supplier.initial = [line] { return bytes_of(line.shown); };
    if (!line.answered.empty()) {
        supplier.on_challenge = [line](std::span<const std::byte>) { return bytes_of(line.answered); };
    }
    return supplier;
}

}  // namespace fulmar::drivers
