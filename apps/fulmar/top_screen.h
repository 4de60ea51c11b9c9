/// Makes the text that `fulmar top` shows: a verdict, then the service, and then the streams.
/// threads: pure functions.
#pragma once

#include <string>
#include <vector>

#include "apps/fulmar/table.h"
#include "apps/watch/overview.h"

namespace fulmar::cli {

struct TopView {
    Screen screen;
    bool shows_own_streams = false;  ///< Otherwise only those of them that have a trouble are shown.
    bool takes_keys = false;
};

/// Returns the verdict's line in its colour, broken to the screen's width.
[[nodiscard]] std::vector<std::string> verdict_lines(
    const health::Verdict& verdict, const health::Reader& reader, const Screen& screen);

/// On a low screen the tables share the height, so that their first rows, which are the urgent ones, stay in
/// view.
[[nodiscard]] std::vector<std::string> top_lines(const watch::Overview& overview, const TopView& view);

}  // namespace fulmar::cli
