#include "sequencer/client/batch_sender.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace fulmar;
using fulmar::sequencer::BatchSender;
using fulmar::sequencer::Outbox;

namespace {

/// Four messages of eight bytes fill a batch.
constexpr std::size_t kFrame = sequencer::kBatchHeader + 4 * sequencer::length_in_batch(8);

struct Sending {
    Outbox outbox;
    BatchSender sender{outbox, kFrame};
    Instant now{seconds(5).ns};

    void add(int count) {
        for (int i = 0; i < count; ++i) {
            const std::uint64_t number = outbox.next();
            CHECK(outbox.add(std::as_bytes(std::span(&number, 1)), kEverybody, 0) == number);
        }
    }
    /// What leaves now: the numbers of each batch, such as "1-4 5-6".
    std::string send(bool is_last_call) {
        std::string text;
        while (const auto batch = sender.next(is_last_call)) {
            sequencer::BatchReader reader(batch->messages);
            for (std::uint64_t number = batch->sequence; const auto message = reader.next(); ++number) {
                CHECK(base::load_le<std::uint64_t>(message->bytes.data(), 0) == number);
            }
            text += (text.empty() ? "" : " ") + std::to_string(batch->sequence) + "-" +
                    std::to_string(batch->sequence + batch->count - 1);
            sender.on_sent(now);
        }
        return text;
    }
    std::string send_after(Duration pause) {
        now = now + pause;
        sender.watch(now);
        return send(true);
    }
};

}  // namespace

TEST_CASE("batch sender: a batch leaves when it is full, the rest with the last call") {
    Sending at;
    at.add(3);
    CHECK(at.send(false) == "");
    at.add(3);
    CHECK(at.send(false) == "1-4");
    CHECK(at.send(true) == "5-6");
    CHECK(at.send(true) == "");
    CHECK(at.sender.is_waiting());
    at.outbox.release(6);
    CHECK_FALSE(at.sender.is_waiting());
}

TEST_CASE("batch sender: nobody waits for progress") {
    Sending at;
    at.add(40);
    CHECK(at.send(true) == "1-4 5-8 9-12 13-16 17-20 21-24 25-28 29-32 33-36 37-40");
}

TEST_CASE("batch sender: all that the order may not have leaves again to a new leader") {
    Sending at;
    at.add(10);
    CHECK(at.send(true) == "1-4 5-8 9-10");
    at.outbox.release(5);
    at.sender.on_progress(11, 5, at.now);
    at.sender.on_new_leader(at.now);
    CHECK(at.send(true) == "6-9 10-10");
}

TEST_CASE("batch sender: goes back to what the leader misses, at longer and longer intervals") {
    Sending at;
    at.add(12);
    CHECK(at.send(true) == "1-4 5-8 9-12");
    at.sender.on_progress(5, 0, at.now);  // the second batch was lost, and so the leader dropped the third
    CHECK(at.send_after(milliseconds(99)) == "");
    CHECK(at.send_after(milliseconds(1)) == "5-8 9-12");
    CHECK(at.send_after(milliseconds(199)) == "");
    at.sender.on_progress(5, 0, at.now);  // nothing new, so that the back-off does not begin again
    CHECK(at.send_after(milliseconds(1)) == "5-8 9-12");
    at.sender.on_progress(13, 4, at.now);
    CHECK(at.send_after(milliseconds(99)) == "");
    CHECK(at.sender.is_waiting());
}

TEST_CASE("batch sender: asks by a repetition when the leader's last word was lost") {
    Sending at;
    at.add(2);
    CHECK(at.send(true) == "1-2");
    at.sender.on_progress(3, 0, at.now);
    CHECK(at.send_after(milliseconds(100)) == "1-2");
    at.outbox.release(2);
    CHECK(at.send_after(seconds(10)) == "");
}

TEST_CASE("batch sender: a pause before a message is no lack of progress") {
    Sending at;
    at.add(1);
    CHECK(at.send(true) == "1-1");
    at.sender.on_progress(2, 1, at.now);
    at.outbox.release(1);
    at.now = at.now + seconds(10);
    at.add(1);
    CHECK(at.send(true) == "2-2");
    CHECK(at.send_after(milliseconds(99)) == "");
}

TEST_CASE("batch sender: what another replica has brought is not sent") {
    Sending at;
    at.add(2);
    at.sender.on_progress(5, 0, at.now);
    CHECK(at.send(true) == "");
    at.add(4);
    CHECK(at.send(true) == "5-6");
    at.sender.on_progress(3, 2, at.now);  // of the next leader, who has not got those
    at.outbox.release(2);
    CHECK(at.send_after(milliseconds(100)) == "3-6");
}
