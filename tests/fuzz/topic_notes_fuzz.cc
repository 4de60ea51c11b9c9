/// archive::Notes::parse over any text: its runs make sense, what is written again reads as the same notes,
/// and a file that is cut short is refused.
#include <string>

#include "archive/checksum.h"
#include "archive_server/topic_notes.h"
#include "fuzz.h"

FUZZ_TARGET(topic_notes)(const std::uint8_t* data, std::size_t size) {
    using namespace fulmar::archive;
    const std::string lines(std::string_view(reinterpret_cast<const char*>(data), size));
    const std::string sum = "crc32c " + std::to_string(crc32c(std::as_bytes(std::span(lines)))) + "\n";
    // As it is, and with a checksum that fits, which random bytes never have.
    for (const std::string& text : {lines, lines + sum}) {
        const std::optional<Notes> notes = Notes::parse(text);
        if (!notes) {
            continue;
        }
        for (const auto& [name, topic] : notes->topics) {
            for (const auto& [number, run] : topic.runs) {
                FUZZ_CHECK(number >= 0 && number < topic.run_count);
                FUZZ_CHECK(run.join >= 0 && run.end >= run.join);
            }
        }
        const std::string written = notes->text();
        const std::optional<Notes> again = Notes::parse(written);
        FUZZ_CHECK(again && again->text() == written);
        FUZZ_CHECK(!Notes::parse(std::string_view(written).substr(0, written.size() - 1)));
    }
    return 0;
}
