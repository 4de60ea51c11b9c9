// Line A loses a packet, and line B brings it. Both lose the next one, so the arbiter asks for it.
#include <iostream>

#include "mold.h"

int main() {
    std::string got;
    mold::Arbiter arbiter(
        [&got](mold::Bytes message) { return !(got += static_cast<char>(message[0])).empty(); });
    const auto arrive = [&arbiter](mold::Source source, std::uint8_t number) {
        const mold::Header header = mold::make_header({}, number, 1);
        std::vector<std::byte> packet(header.begin(), header.end());
        packet.insert(packet.end(), {std::byte{0}, std::byte{1}, static_cast<std::byte>('0' + number)});
        arbiter.on_datagram(source, packet);
    };
    arrive(mold::kLineA, 3);
    arrive(mold::kLineB, 1);
    arrive(mold::kLineB, 3);
    const bool has_asked = arbiter.poll({}) == mold::make_header({}, 2, 1);
    arrive(mold::kAnswer, 2);
    std::cout << "messages: " << got << '\n';
    return has_asked && got == "123" ? 0 : 1;
}
