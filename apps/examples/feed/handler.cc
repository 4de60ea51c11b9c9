// A feed handler. One pinned thread polls the port and puts the feed's messages in order. A ring carries them
// to a second thread, which publishes them as a reliable stream.
#include <atomic>
#include <fulmar/idle.h>
#include <fulmar/ring.h>
#include <future>
#include <iostream>

#include "flags.h"
#include "mold.h"

using fulmar::Status;

// This is the second thread. It attaches to the first one's driver, so its stream leaves by the same port.
Status publish(const std::string& dir, const std::string& channel, fulmar::SpscRecordRing& ring,
    const std::atomic<bool>& is_over) {
    FULMAR_TRY(transport, fulmar::Transport::open({.dir = dir, .ends_at_signal = true}));
    FULMAR_TRY(stream, transport.publish(channel, 1001));
    fulmar::OfferResult sent(0);
    const auto send = [&](mold::Bytes message, std::int32_t /*type*/) {
        do {  // Your own work on a message belongs here, where it cannot delay the port.
            sent = transport.send(*stream, message);
        } while ((sent.is_not_connected() || sent.is_worth_retrying()) && transport.is_open());
    };
    for (fulmar::BackoffIdle idle; sent;) {
        const bool was_over = is_over;
        const int count = ring.poll(send, 1);
        if (was_over && count == 0) {
            return fulmar::Done{};
        }
        idle.idle(count);
    }
    return fulmar::fail(
        fulmar::ErrorCode::kGeneric, "a message was not sent: " + std::string(sent.to_string()));
}

Status handle(fulmar::Transport& transport, Flags& flags) {
    FULMAR_TRY(ring, fulmar::SpscRecordRing::create(4 << 20));
    // If --fulmar-cpu has pinned this thread, the call returns that core.
    if (const auto pinned = fulmar::pin_thread(fulmar::kBestCpu); !pinned) {
        std::cerr << "the handler is not pinned: " << pinned.error().message << '\n';
    } else {
        std::cout << "pinned to processor " << pinned->cpu << '\n';
    }
    // This thread must not wait for the ring, because it also runs the driver that sends the stream.
    mold::Arbiter arbiter(
        [&](mold::Bytes message) { return ring.try_write(message) == fulmar::WriteResult::kOk; });
    const auto read = [&](const std::string& endpoint, mold::Source source) {
        return transport.subscribe(raw_channel(endpoint, flags["--own"].value), 1,
            [&arbiter, source](
                mold::Bytes datagram, const fulmar::Header&) { arbiter.on_datagram(source, datagram); });
    };
    const std::string answers = flags["--own"].value + ":26479";
    FULMAR_TRY_VOID(read(flags["--line-a"].value, mold::kLineA));
    FULMAR_TRY_VOID(read(flags["--line-b"].value, mold::kLineB));
    FULMAR_TRY_VOID(read(answers, mold::kAnswer));
    // Requests leave from that subscription's address and port, so the exchange's answers reach it.
    FULMAR_TRY(requests, transport.publish(raw_channel(flags["--requests"].value, answers), 1));
    std::cout << "ready" << std::endl;

    std::atomic<bool> is_over = false;
    auto publisher = std::async(std::launch::async, publish, transport.client().dir(),
        flags["--publish"].value, std::ref(ring), std::cref(is_over));
    while (publisher.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
        transport.poll(fulmar::microseconds(200));
        if (const auto request = arbiter.poll(transport.client().now())) {
            (void)transport.send(*requests, *request, {});  // The arbiter asks again if no answer comes.
        }
        if (arbiter.is_complete() || !transport.is_open()) {
            is_over = true;
        }
    }
    std::cout << "messages from line A " << arbiter.taken[mold::kLineA] << ", from line B "
              << arbiter.taken[mold::kLineB] << ", from answers " << arbiter.taken[mold::kAnswer]
              << "; requests " << arbiter.requests << "; ignored datagrams " << arbiter.ignored << std::endl;
    FULMAR_TRY_VOID(publisher.get());
    return arbiter.is_complete() ? Status(fulmar::Done{})
                                 : fulmar::fail(fulmar::ErrorCode::kGeneric, "the session is not complete");
}

int main(int argc, char** argv) {
    return run_program(argc, argv, "Publishes one session of a MoldUDP64 feed as a reliable stream.",
        {{"--publish", {"aeron:udp?endpoint=127.0.0.1:40123", "the channel of stream 1001"}}}, "spin",
        handle);
}
