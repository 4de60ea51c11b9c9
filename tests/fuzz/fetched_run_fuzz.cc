/// archive_client::FetchedRun over any FetchedPart, which it gets twice: no frame leaves the bytes that have
/// come, and the position never passes the run's end.
#include <vector>

#include "archive_client/topic_fetch.h"
#include "fuzz.h"

namespace fetched_run_fuzz {

// NOLINTNEXTLINE(bugprone-throwing-static-initialization): a failed registration may end the program
FUZZ_TARGET(fetched_run)(const std::uint8_t* data, std::size_t size) {
    using namespace fulmar;
    constexpr std::int64_t kEnd = 4096;
    const auto part = sbe::Decoder<archive::FetchedPart>::decode(std::as_bytes(std::span(data, size)));
    if (!part) {
        return 0;
    }
    archive_client::FetchedRun run(7, {.end = kEnd});
    run.on_part(*part);
    run.on_part(*part);
    std::size_t length = 0;
    const auto copy = [&](std::span<const std::byte> frame, const Header& header) {
        length += std::vector(std::from_range, frame).size();
        FUZZ_CHECK(header.position() == run.position());
    };
    (void)run.poll(copy, {}, INT64_MAX, INT32_MAX);
    FUZZ_CHECK(run.position() <= kEnd && length <= 2 * size && !run.has_frame());
    return 0;
}

}  // namespace fetched_run_fuzz
