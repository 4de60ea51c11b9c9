/// The flags that most measurements share, and the verbs `echo` and `stream`.
#pragma once

#include <optional>
#include <string>

#include "drivers/flags/flags.h"
#include "perf/e2e/options.h"

namespace fulmar::perf {

struct Arguments {
    Options options;
    std::string role;
    std::string size = "32";
    std::string rate = "max";
    std::string check = "full";
};

void add_common(drivers::Flags& app, Arguments& arguments);
void add_batch(drivers::Flags& app, Options& options);
drivers::Flags* add_echo(drivers::Flags& app, Arguments& arguments);
void add_stream(drivers::Flags& app, Arguments& arguments);

/// Puts size, rate and check into the options. Returns the mistake, or an empty string.
std::string read_load(Arguments& arguments);
/// The same for the role.
std::string read_role(Arguments& arguments);
/// Returns messages per second, or 0 for `max`.
std::optional<double> rate_of(const std::string& text);

/// Prints the mistake, and returns the exit status.
int usage(const std::string& why);
/// Runs `echo` or `stream`, and returns the exit status.
int run_link(Options& options, Test test);

}  // namespace fulmar::perf
