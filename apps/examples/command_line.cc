#include "apps/examples/command_line.h"

#include <cstdlib>

#include "drivers/secret_file/credentials.h"

namespace fulmar::examples {

void CommandLine::require(const std::string& name, std::string& value, const std::string& help) {
    flags_.add_option(name, value, help)->required();
}

void CommandLine::add_login(CredentialsSupplier& credentials) {
    flags_.callback([this, &credentials]() -> Status {
        if (flags_.count("--credentials-file") == 0) {
            return Done{};
        }
        auto login = drivers::read_credentials(credentials_file_);
        if (!login) {
            return fail(ErrorCode::kGeneric, "--credentials-file: " + login.error().message);
        }
        credentials = *std::move(login);
        return Done{};
    });
    flags_.add_option("--credentials-file", credentials_file_,
        "The login: one line of PRINCIPAL SECRET [RESPONSE TO A CHALLENGE]");
}

void CommandLine::parse(int argc, char** argv) {
    if (const auto status = flags_.parse(argc, argv)) {
        std::exit(*status);  // NOLINT(concurrency-mt-unsafe): no other thread has started yet
    }
}

}  // namespace fulmar::examples
