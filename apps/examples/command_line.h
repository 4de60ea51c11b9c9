/// The command line of an example: each flag has a variable, whose value is the default.
/// threads: one.
#pragma once

#include <cstdint>
#include <string>

#include "drivers/flags/flags.h"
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
    void require(const std::string& name, std::string& value, const std::string& help);
    /// Adds --credentials-file, which parse() reads into `credentials`.
    void add_login(CredentialsSupplier& credentials);

    [[nodiscard]] drivers::Flags& flags() { return flags_; }

    /// Ends the program after --help, and with status 2 after a mistake, which it prints.
    void parse(int argc, char** argv);

  private:
    drivers::Flags flags_;
    std::string credentials_file_;
};

}  // namespace fulmar::examples
