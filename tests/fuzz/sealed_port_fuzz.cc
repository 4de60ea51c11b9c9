/// A sealed port and its keeper, which have a link with host 0. The input is a list of steps: a byte for the
/// kind, a byte for the length, and the bytes. Host 2 has a certificate, and lies. No agent may get anything
/// from the steps, and the link with host 0 must go on.
#include "fuzz.h"
#include "tests/unit/secure/link_rig.h"

namespace sealed_port_fuzz {
namespace {

using namespace fulmar;
using namespace fulmar::secure;
using rig::address;
using rig::kAnswering;
using rig::kDialling;

enum class Step : std::uint8_t {
    kDatagram,  ///< as if from host 0
    kAnswer,    ///< to host 0, as if from the port
    kChanges,   ///< bits that are flipped in a packet of host 0
    kPiece,     ///< its number, index and acknowledgement, and then its data; it has a good cookie
    kSignal,    ///< sealed by host 2
    kGreeting,  ///< of a new run of host 2
    kWait,
    kCount,
};

constexpr std::string_view kLiar = "liar.reader.test";

void send_changed(rig::Rig& rig, secure::Bytes changes) {
    rig::Datagram datagram = rig.intercept(0, 1, "order");
    const std::vector<std::byte> original = datagram.bytes;
    for (std::size_t i = 0; i < std::min(changes.size(), original.size()); ++i) {
        datagram.bytes[i] ^= changes[i];
    }
    if (datagram.bytes != original) {
        rig[1].tap.inject(std::move(datagram));
    }
}

void send_piece(rig::Rig& rig, secure::Bytes bytes) {
    const port::Endpoint stranger = address(7, 7);
    rig[1].tap.inject({stranger, address(1, kAnswering), rig::written({})});
    rig[1].poll();
    const auto answer = std::ranges::find_if(rig[1].tap.sent.rbegin(), rig[1].tap.sent.rend(),
        [&](const rig::Datagram& each) { return each.to == stranger && each.is(LinkPacket::Type::kAnswer); });
    FUZZ_CHECK(answer != rig[1].tap.sent.rend());
    const LinkPacket piece{.type = LinkPacket::Type::kToServer,
        .number = static_cast<std::uint64_t>(bytes[0]),
        .cookie = LinkPacket::read(answer->bytes).value().cookie,
        .index = static_cast<std::uint16_t>(bytes[1]),
        .acknowledged = static_cast<std::uint16_t>(bytes[2]),
        .data = bytes.subspan(3)};
    rig[1].tap.inject({stranger, address(1, kAnswering), rig::written(piece)});
}

void send_signal(rig::Rig& rig, secure::Bytes signal) {
    rig.start(2, {{std::string(kLiar)}});
    FUZZ_CHECK(rig.reaches(2, 1));
    rig::Datagram datagram = rig.intercept(2, 1, "gives the key");
    const std::uint32_t counter = datagram.word(1) + 1;
    const Covered covered = covered_bytes(datagram.word(0) | word::kSignal, counter, kAnswering);
    datagram.bytes.assign(covered.begin(), covered.end());
    datagram.bytes.resize(signal.size() + kSealingBytes);
    FUZZ_CHECK(
        rig.crypto.last_sealer()->seal(counter, covered, signal, datagram.bytes.data() + kSealedHeaderBytes));
    rig[1].tap.inject(std::move(datagram));
    rig.hosts[2].reset();
}

void take_step(rig::Rig& rig, Step step, secure::Bytes bytes) {
    const std::vector<std::byte> copy(bytes.begin(), bytes.end());
    switch (step) {
        case Step::kDatagram: return rig[1].tap.inject({address(0, kDialling), address(1, kAnswering), copy});
        case Step::kAnswer: return rig[0].tap.inject({address(1, kAnswering), address(0, kDialling), copy});
        case Step::kChanges: return send_changed(rig, bytes);
        case Step::kPiece: return bytes.size() < 3 ? void() : send_piece(rig, bytes);
        case Step::kSignal: return send_signal(rig, bytes);
        case Step::kGreeting:
            rig.start(2, {{.name = std::string(kLiar), .greeting_changes = copy}}).send(1, "greeted");
            return rig.run();
        default:
            return rig.run(milliseconds(100) * static_cast<std::int64_t>(bytes.size()), milliseconds(500));
    }
}

}  // namespace

FUZZ_TARGET(sealed_port)(const std::uint8_t* data, std::size_t size) {
    const auto input = fuzz::copy_of(data, size);
    rig::Rig rig;
    for (secure::Bytes rest = input; rest.size() >= 2;) {
        FUZZ_CHECK(rig.reaches(0, 1));
        const secure::Bytes bytes =
            rest.subspan(2, std::min(static_cast<std::size_t>(rest[1]), rest.size() - 2));
        take_step(rig, static_cast<Step>(static_cast<int>(rest[0]) % static_cast<int>(Step::kCount)), bytes);
        rest = rest.subspan(2 + bytes.size());
        rig.run(milliseconds(3));
        FUZZ_CHECK(rig[0].opened.empty());
        for (const rig::Host::Opened& each : rig[1].opened) {
            FUZZ_CHECK(each.text == "greeted" && each.peer == kLiar);
        }
    }
    FUZZ_CHECK(rig.reaches(0, 1));
    FUZZ_CHECK(rig.crypto.repeated_nonces() == 0);
    return 0;
}

}  // namespace sealed_port_fuzz
