/// Parses a command line, with the exit statuses that all our programs have.
/// threads: one.
#pragma once

#include <CLI/CLI.hpp>
#include <optional>

#include "drivers/flags/number_flags.h"

namespace fulmar::drivers {

/// Returns the exit status if the program must end: 0 after --help, and 2 after a mistake, which it prints.
[[nodiscard]] inline std::optional<int> parse_flags(CLI::App& app, int argc, const char* const* argv) {
    read_counts_alike(app);
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& end) {
        return app.exit(end) == 0 ? 0 : 2;
    }
    return std::nullopt;
}

}  // namespace fulmar::drivers
