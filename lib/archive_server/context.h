/// What the parts of the archive's conductor share.
/// threads: the conductor's.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "archive/start_up.h"
#include "archive/storage_hub.h"
#include "archive_server/options.h"
#include "config/advice_text.h"
#include "fulmar/client.h"
#include "layout/link_counters.h"
#include "port/clock.h"

namespace fulmar::archive {

class CatalogFile;
class ControlSessions;
class EventStream;

/// What a request wants to do with a recording.
enum class RecordingUse : std::uint8_t {
    kReplay,
    kExtend,
    kChange,  ///< truncate, purge, detach, attach, migrate or replace
};

/// Whether work on a recording's files prevents such a use.
enum class Obstacle : std::uint8_t {
    kNone,
    kPassing,  ///< the work is under way
    kLasting,  ///< the work has failed half way, and only the next start finishes it
};

/// The reason for refusing a request that meets an obstacle.
inline constexpr const char* kFilesAreChanging =
    "its segments are being deleted or moved; ask again after the DELETE signal";

/// Where the answer to a request goes: who asked, and which of their requests it was.
struct Asker {
    std::int64_t control_session_id = -1;
    std::int64_t correlation_id = -1;
};

struct ServerContext {
    const ServerOptions& options;
    Client& client;
    StorageHub& storage;
    CatalogFile& catalog;
    ControlSessions& sessions;
    EventStream& events;
    port::Clock& clock;
    std::int64_t archive_id = -1;
    layout::LinkMode link_mode = layout::LinkMode::kOff;  ///< of the archive's driver
    /// By recording: those that recovery found damaged, which are read as far as they go and not extended,
    /// and those of which a replay found that.
    std::unordered_map<std::int64_t, DamagedRecording> damaged{};
    std::unordered_map<std::int64_t, Damage> last_damage{};  ///< by recording, as a replay has found it
    Instant now{};
    std::uint64_t errors = 0;
    /// Asks SegmentOps, for the parts that it is built on.
    std::function<Obstacle(std::int64_t recording_id, RecordingUse use)> obstacle{};

    /// A catalog entry, with the end that recovery found where the entry has none.
    [[nodiscard]] Recording recording_at(std::size_t index) const;

    [[nodiscard]] bool has_links() const { return link_mode != layout::LinkMode::kOff; }
    /// Tells the asker and the error log that its role does not allow the request.
    void deny(Asker asker, std::string why);

    /// A replay came to something that is not what was recorded.
    void note_damage(const Damage& found) {
        last_damage[found.recording_id] = found;
        damaged.try_emplace(found.recording_id, DamagedRecording{.id = found.recording_id,
                                                    .begin = found.begin,
                                                    .why = to_string(found),
                                                    .may_be_extended = true});
    }

    void report(ErrorCode code, std::string message) {
        ++errors;
        if (options.on_error) {
            options.on_error({code, config::with_archive_directory(std::move(message), options.advised_dir)});
        }
    }
};

}  // namespace fulmar::archive
