/// What a stored log holds for the replay of one application.
/// threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/fulmar/sequencer/log.h"
#include "apps/fulmar/stored/stored_log.h"
#include "sequencer/order/kept_snapshot.h"
#include "sequencer/order/rules.h"

namespace fulmar::cli {

/// A place from which the application can begin, and after which the log is there.
struct TapeStart {
    sequencer::Place place;
    std::optional<sequencer::KeptSnapshot> snapshot{};  ///< Without one, the application begins empty.
    /// The application's snapshot, or else a member's snapshot at or before the place. It is empty if the log
    /// is read from position 0.
    std::string file{};
};

struct TapeSource {
    /// Finds out whether `dir` is a member's directory or a backup.
    [[nodiscard]] static Result<TapeSource> open(
        const std::string& dir, const std::string& application, ExportConsole& console);

    std::shared_ptr<ArchiveStorage> storage;
    std::int32_t term_length = 0;
    std::int64_t end = 0;
    bool is_registered = false;  ///< Otherwise the application is taken to begin with the order.
    std::vector<TapeStart> starts{};
    /// Reads from a position to the end.  errors: also a gap.
    std::function<Status(std::int64_t from, const LogTaker& taker)> read{};
    sequencer::ApplicationId application = 0;
    sequencer::Rules rules{};  ///< at the log's end, since a skip lies later in the log than its message
};

}  // namespace fulmar::cli
