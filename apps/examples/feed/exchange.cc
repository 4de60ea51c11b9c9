// Plays an exchange: it sends a session on two lossy lines, and answers requests. Message N is "quote N".
#include <charconv>
#include <iostream>
#include <random>

#include "flags.h"
#include "mold.h"

constexpr auto kSession =
    std::bit_cast<mold::Session>(std::array{'D', 'E', 'M', 'O', '0', '0', '0', '0', '0', '1'});

std::vector<std::byte> make_packet(std::uint64_t first, std::uint64_t count) {
    const mold::Header header = mold::make_header(kSession, first, count);
    std::vector<std::byte> packet(header.begin(), header.end());
    for (std::uint64_t number = first; number < first + count; ++number) {
        const std::string text = "quote " + std::to_string(number);
        for (const char each : std::string{0, static_cast<char>(text.size())} + text) {
            packet.push_back(static_cast<std::byte>(each));
        }
    }
    return packet;
}

fulmar::Result<std::uint64_t> number_of(Flags& flags, const std::string& name, std::uint64_t least) {
    const std::string& text = flags[name].value;
    std::uint32_t number = 0;
    const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
    if (read.ec != std::errc{} || *read.ptr != 0 || number < least) {
        return fulmar::fail(
            fulmar::ErrorCode::kGeneric, name + " needs a whole number from " + std::to_string(least));
    }
    return number;
}

fulmar::Status play(fulmar::Transport& transport, Flags& flags) {
    FULMAR_TRY(messages, number_of(flags, "--messages", 0));
    FULMAR_TRY(rate, number_of(flags, "--rate", 1));
    FULMAR_TRY(loss, number_of(flags, "--loss", 0));
    FULMAR_TRY(seed, number_of(flags, "--seed", 0));
    FULMAR_TRY(line_a, transport.publish(raw_channel(flags["--line-a"].value, flags["--own"].value), 1));
    FULMAR_TRY(line_b, transport.publish(raw_channel(flags["--line-b"].value, flags["--own"].value), 1));
    // Without an endpoint, each answer goes to the address in its reserved value.
    FULMAR_TRY(answers, transport.publish("aeron:udp?raw=true|interface=" + flags["--requests"].value, 1));
    std::uint64_t next = 1, lost_on_both = 0, answered = 0;
    fulmar::Instant due, asked_at;
    const auto answer = [&](mold::Bytes request, const fulmar::Header& header) {
        if (request.size() == sizeof(mold::Header) && std::ranges::equal(request.first(10), kSession)) {
            const std::uint64_t first =
                std::clamp<std::uint64_t>(mold::read_big_endian(request.subspan(10, 8)), 1, next);
            const auto count =
                std::min<std::uint64_t>({mold::read_big_endian(request.last(2)), next - first, 64});
            answered += answers->offer(make_packet(first, count), header.reserved_value()) ? 1U : 0U;
            asked_at = transport.client().now();
        }
    };
    FULMAR_TRY_VOID(
        transport.subscribe(raw_channel(flags["--requests"].value, flags["--own"].value), 1, answer));
    const auto send = [&](mold::Bytes packet, bool loses_a, bool loses_b, fulmar::Duration pause) {
        (void)(loses_a || transport.send(*line_a, packet));
        (void)(loses_b || transport.send(*line_b, packet));
        lost_on_both += loses_a && loses_b ? 1U : 0U;
        due = due + pause;
        do {
            transport.poll(due - transport.client().now());
        } while (transport.client().now() < due && transport.is_open());
    };
    due = transport.client().now();
    for (std::mt19937_64 random(seed); next <= messages && transport.is_open();) {
        const std::uint64_t first = std::exchange(next, std::min(next + 1 + random() % 4, messages + 1));
        // Both lines lose the last packet, so that only a heartbeat shows the gap.
        const bool loses_a = random() % 100 < loss || (loss > 0 && next > messages);
        const bool loses_b = random() % 100 < loss || (loss > 0 && next > messages);
        send(make_packet(first, next - first), loses_a, loses_b,
            fulmar::seconds(1) / static_cast<std::int64_t>(rate));
    }
    // Three heartbeats follow. The end is then repeated until nobody has asked for two seconds.
    asked_at = due = transport.client().now();
    for (int beat = 0; due - asked_at < fulmar::seconds(2) && transport.is_open(); ++beat) {
        send(mold::make_header(kSession, next, beat < 3 ? mold::kHeartbeat : mold::kEndOfSession), false,
            false, fulmar::milliseconds(100));
    }
    std::cout << "messages " << next - 1 << "; packets lost on both lines " << lost_on_both << "; answers "
              << answered << '\n';
    return fulmar::Done{};
}

int main(int argc, char** argv) {
    return run_program(argc, argv, "Sends one session of a MoldUDP64 feed on two lossy lines.",
        {{"--messages", {"10000", "how many messages the session has"}},
            {"--rate", {"5000", "packets a second"}},
            {"--loss", {"1", "the percentage of packets that each line loses"}},
            {"--seed", {"1", "it decides which those are"}}},
        "backoff", play);
}
