/// The command line of an example: each flag has a variable, whose value is the default.
/// threads: one.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <string>

#include "drivers/flags/flags.h"
#include "drivers/secret_file/credentials.h"
#include "fulmar/credentials.h"
#include "fulmar/time.h"

namespace fulmar::examples {

class CommandLine {
  public:
    /// purpose: what the program does, for --help.
    explicit CommandLine(const std::string& purpose) : flags_(purpose) {}

    /// Of std::string, std::int32_t, std::int64_t, std::uint32_t and std::size_t.
    template <class T>
    void add(const std::string& name, T& value, const std::string& help) {
        flags_.add_option(name, value, help)->capture_default_str();
    }
    /// `value` counts in `unit`s, and the flag also takes a time such as `2s`. T is std::int64_t or
    /// std::uint32_t.
    template <class T>
    void add_time(const std::string& name, T& value, Duration unit, const std::string& help) {
        flags_.add_time(name, value, help, unit)->capture_default_str();
    }
    /// Without it the program does not run.
    void require(const std::string& name, std::string& value, const std::string& help) {
        flags_.add_option(name, value, help)->required();
    }
    /// Adds --credentials-file, which parse() reads into `credentials`.
    void add_login(CredentialsSupplier& credentials) {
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

    [[nodiscard]] drivers::Flags& flags() { return flags_; }

    /// Ends the program after --help, and with status 2 after a mistake, which it prints.
    void parse(int argc, char** argv) {
        if (const auto status = flags_.parse(argc, argv)) {
            std::exit(*status);  // NOLINT(concurrency-mt-unsafe): no other thread has started yet
        }
    }

  private:
    drivers::Flags flags_;
    std::string credentials_file_;
};

}  // namespace fulmar::examples
