/// A command line's program: a binary, or the script, jar or class that Python or Java runs.
/// threads: values, no sharing; it looks at files.
#pragma once

#include <string>
#include <vector>

#include "fulmar/result.h"

namespace fulmar::cli {

struct Program {
    /// The first one is a path that can be executed.
    std::vector<std::string> words;
    /// Its name for people, such as ./bank, bank.py or Bank.
    std::string name;
    /// The files that a new build changes.
    std::vector<std::string> files{};
    /// Files beside a script, which it may or may not import.
    std::vector<std::string> neighbours{};
};

/// A script or a jar as the first word gets its interpreter.  errors: the program is missing.
[[nodiscard]] Result<Program> program_of(std::vector<std::string> words);

}  // namespace fulmar::cli
