/// The reader of a denial's notice: what it takes is written, and then read the same if it fits.
#include "fuzz.h"
#include "layout/link_notice.h"

FUZZ_TARGET(link_notice)(const std::uint8_t* data, std::size_t size) {
    using namespace fulmar::layout;
    const auto histories = decode_link_notice({reinterpret_cast<const char*>(data), size});
    for (const NoticedHistory& each : histories) {
        FUZZ_CHECK(each.branch >= NoticedHistory::kPresent);
    }
    const std::string written = encode_link_notice(histories);
    FUZZ_CHECK(written.size() <= kLinkNoticeMax);
    FUZZ_CHECK(size > kLinkNoticeMax || decode_link_notice(written) == histories);
    return 0;
}
