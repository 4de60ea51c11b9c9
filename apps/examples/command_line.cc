#include "apps/examples/command_line.h"

#include <CLI/CLI.hpp>
#include <cstdlib>

#include "drivers/flags/number_flags.h"
#include "drivers/flags/parse.h"
#include "drivers/secret_file/credentials.h"

namespace fulmar::examples {

CommandLine::CommandLine(const std::string& purpose) : app_(std::make_unique<CLI::App>(purpose)) {}

CommandLine::~CommandLine() = default;

template <class T>
void CommandLine::add(const std::string& name, T& value, const std::string& help) {
    app_->add_option(name, value, help)->capture_default_str();
}

template void CommandLine::add(const std::string& name, std::string& value, const std::string& help);
template void CommandLine::add(const std::string& name, std::int32_t& value, const std::string& help);
template void CommandLine::add(const std::string& name, std::int64_t& value, const std::string& help);
template void CommandLine::add(const std::string& name, std::uint32_t& value, const std::string& help);
template void CommandLine::add(const std::string& name, std::size_t& value, const std::string& help);

template <class T>
void CommandLine::add_time(const std::string& name, T& value, Duration unit, const std::string& help) {
    drivers::add_time(*app_, name, value, help, unit)->capture_default_str();
}

template void CommandLine::add_time(const std::string&, std::int64_t&, Duration, const std::string&);
template void CommandLine::add_time(const std::string&, std::uint32_t&, Duration, const std::string&);

void CommandLine::require(const std::string& name, std::string& value, const std::string& help) {
    app_->add_option(name, value, help)->required();
}

void CommandLine::add_login(CredentialsSupplier& credentials) {
    const auto read = [&credentials](const std::string& path) {
        auto login = drivers::read_credentials(path);
        if (!login) {
            throw CLI::ValidationError("--credentials-file", login.error().message);
        }
        credentials = *std::move(login);
    };
    app_->add_option_function<std::string>(
        "--credentials-file", read, "The login: one line of PRINCIPAL SECRET [RESPONSE TO A CHALLENGE]");
}

void CommandLine::parse(int argc, char** argv) {
    if (const auto status = drivers::parse_flags(*app_, argc, argv)) {
        std::exit(*status);  // NOLINT(concurrency-mt-unsafe): no other thread has started yet
    }
}

}  // namespace fulmar::examples
