#include "apps/examples/command_line.h"

#include <CLI/CLI.hpp>
#include <cstdlib>

#include "drivers/flags/number_flags.h"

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

void CommandLine::parse(int argc, char** argv) {
    try {
        app_->parse(argc, argv);
    } catch (const CLI::ParseError& end) {
        std::exit(app_->exit(end));
    }
}

}  // namespace fulmar::examples
