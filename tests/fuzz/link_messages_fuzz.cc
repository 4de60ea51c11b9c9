/// The readers of link packets, signals and greetings: what one takes is written, and then read the same.
#include <algorithm>

#include "fuzz.h"
#include "secure/format.h"

FUZZ_TARGET(link_messages)(const std::uint8_t* data, std::size_t size) {
    using namespace fulmar::secure;
    const auto bytes = fulmar::fuzz::copy_of(data, size);
    if (const auto packet = LinkPacket::read(bytes)) {
        LinkPacket::Buffer first;
        LinkPacket::Buffer second;
        const Bytes written = packet->write(first);
        FUZZ_CHECK(written.size() == size);
        FUZZ_CHECK(std::ranges::equal(LinkPacket::read(written).value().write(second), written));
    }
    if (const auto signal = Signal::read(bytes)) {
        FUZZ_CHECK(std::ranges::equal(signal->write(), bytes));
    }
    if (const auto greeting = Greeting::read(bytes)) {
        FUZZ_CHECK(Greeting::read(greeting->write()).value().write() == greeting->write());
        FUZZ_CHECK(greeting->refusal ? *greeting->refusal < LinkRefusal::kCount
                                     : greeting->key_number != 0 && greeting->key_number <= word::kKeyNumber);
    }
    return 0;
}
