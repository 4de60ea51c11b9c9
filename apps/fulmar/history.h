/// Prints a driver's history, for `fulmar history` and `fulmar log --events`.
#pragma once

#include <cstdint>
#include <string_view>

#include "apps/fulmar/command.h"

namespace fulmar::cli {

struct HistoryOptions {
    Common common;
    std::uint64_t count = 100;
    bool follow = false;
};

/// Returns the exit status. An error is reported under the name of `verb`.
int show_history(std::string_view verb, const HistoryOptions& options);

}  // namespace fulmar::cli
