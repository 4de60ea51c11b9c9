#include "metrics/recording_watch.h"

#include <doctest/doctest.h>

#include "archive_server/counters.h"
#include "looks.h"

namespace fulmar::metrics::test {

TEST_CASE("recording watch: data that stays unsynced from one look to the next is blamed on the disk") {
    Looks<RecordingWatch> looks;
    const auto look = [&looks](std::int64_t written, std::int64_t synced) {
        return looks
            .next({{archive::counter_type::kRecordingPosition, synced,
                       "rec-pos: 3 -17 1001 aeron:ipc - archiveId=8"},
                {archive::counter_type::kRecordingWritten, written}})
            .at(0);
    };
    const RecordingRow first = look(1000, 900);
    CHECK(std::tuple(first.archive, first.recording, first.session, first.stream, first.channel) ==
          std::tuple(8, 3, -17, 1001, "aeron:ipc"));
    const RecordingRow second = look(3000, 2900);
    CHECK(second.bytes_per_s == 2000);
    CHECK(second.matter.empty());
    CHECK(look(4000, 2900).matter == "it waits for its disk to sync");
}

TEST_CASE("recording watch: a counter without a label or a key makes a row without ids") {
    CHECK(Looks<RecordingWatch>()
              .next({{archive::counter_type::kRecordingPosition, 0, "", {}}})
              .at(0)
              .recording == -1);
}

}  // namespace fulmar::metrics::test
