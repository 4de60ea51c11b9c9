/// The example feed handler over any datagrams. Each has two bytes before it: one for its source, the time
/// and the ring's room, and one for its length.
#include "apps/examples/feed/mold.h"
#include "fuzz.h"

FUZZ_TARGET(feed)(const std::uint8_t* data, std::size_t size) {
    std::multimap<std::uint64_t, std::vector<std::byte>> sent;
    std::uint64_t next = 1;
    unsigned room = 0;
    mold::Arbiter arbiter([&](mold::Bytes message) {
        // Some well-formed packet had these bytes under the next number.
        const auto same = sent.equal_range(next);
        FUZZ_CHECK(std::any_of(same.first, same.second,
            [&](const auto& each) { return std::ranges::equal(each.second, message); }));
        if (room == 0) {
            return false;
        }
        --room;
        ++next;
        return true;
    });
    fulmar::Instant now;
    for (std::size_t at = 0; at + 2 <= size;) {
        const unsigned how = data[at];
        const auto datagram =
            fulmar::fuzz::copy_of(data + at + 2, std::min<std::size_t>(data[at + 1], size - at - 2));
        at += 2 + datagram.size();
        if (auto packet = mold::parse(datagram)) {
            FUZZ_CHECK(packet->first <= packet->end);
            for (std::uint64_t number = packet->first; number < packet->end; ++number) {
                const auto message = mold::take_message(packet->blocks);
                FUZZ_CHECK(message.has_value());
                sent.emplace(number, std::vector(message->begin(), message->end()));
            }
            FUZZ_CHECK(packet->blocks.empty());
        }
        room = how >> 5;
        now = now + fulmar::milliseconds(how & 0x1C);
        arbiter.on_datagram(static_cast<mold::Source>((how & 3) % 3), datagram);
        if (const auto request = arbiter.poll(now)) {
            const std::uint64_t count = mold::read_big_endian(mold::Bytes(*request).last(2));
            FUZZ_CHECK(mold::read_big_endian(mold::Bytes(*request).subspan(10, 8)) == next);
            FUZZ_CHECK(count != mold::kHeartbeat && count != mold::kEndOfSession);
        }
        FUZZ_CHECK(arbiter.taken[0] + arbiter.taken[1] + arbiter.taken[2] == next - 1);
    }
    return 0;
}
