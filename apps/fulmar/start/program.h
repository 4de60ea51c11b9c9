/// What a command line runs: a binary, or the script, jar or class that it gives to Python or Java.
/// threads: values, no sharing; it looks at files.
#pragma once

#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::cli {

struct Program {
    /// The first one is a path that can be executed.
    std::vector<std::string> words;
    /// What its author calls it, such as ./bank, bank.py or Bank.
    std::string name;
    /// The files that a new build changes.
    std::vector<std::string> files{};
    /// Files beside a script, which it may or may not import.
    std::vector<std::string> neighbours{};
};

/// A script or a jar as the first word gets its interpreter.  errors: the program is missing.
[[nodiscard]] Result<Program> program_of(std::vector<std::string> words);

}  // namespace fulmar::cli
