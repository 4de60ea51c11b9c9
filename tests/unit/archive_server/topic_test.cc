// A topic with its writers and readers: their order, restarts, restores and the clock.
#include <map>
#include <string>
#include <vector>

#include "archive_client/topic_reading.h"
#include "archive_client/topic_writing.h"
#include "archive_server/topic_notes.h"
#include "server_rig.h"

namespace fulmar::archive_server::test {
namespace {

using Lines = std::vector<std::string>;

class TopicRig : public Rig {
  public:
    static constexpr const char* kChannel = "aeron:ipc?term-length=64k";

    explicit TopicRig(std::optional<Duration> keep = {}) {
        options.topics.push_back({.name = "t", .channel = kChannel, .stream_id = kStream, .keep = keep});
        start();
    }

    void stop() {
        server->close();
        REQUIRE(run_until([this] { return server->is_closed(); }));
        server.reset();
    }
    using Files = std::map<std::string, std::vector<std::byte>>;
    Files back_up() {
        Files files;
        for (const port::DirectoryEntry& entry : disk.list()) {
            const auto file = disk.open(entry.name).file;
            CHECK(
                disk.read(file, 0, files[entry.name] = std::vector<std::byte>(entry.length)) == entry.length);
            disk.close(file);
        }
        return files;
    }
    void restore(const Files& files) {
        for (const port::DirectoryEntry& entry : disk.list()) {
            (void)disk.remove(entry.name);
        }
        for (const auto& [name, bytes] : files) {
            const auto file = disk.create(name, bytes.size()).file;
            (void)disk.write(file, 0, bytes);
            disk.close(file);
        }
    }

    [[nodiscard]] std::unique_ptr<TopicWriter> open_writer() const {
        return std::make_unique<TopicWriter>(
            std::make_unique<TopicWriter::Core>(*client, "t", TopicOptions{}, connector()));
    }
    template <class Writer>
    void send(Writer& writer, const std::string& text) {
        REQUIRE(run_until([&] { return writer.offer(std::as_bytes(std::span(text))).is_ok(); }));
    }
    void flush(TopicWriter& writer) {
        REQUIRE(run_until([&] { return writer.poll_flush().value(); }));
    }
    void write(const std::string& text) {
        const auto writer = open_writer();
        send(*writer, text);
        flush(*writer);
    }
    /// Returns the messages and the causes of gaps, or at last the reader's error.
    Lines read(const TopicStart& start = TopicStart::beginning(), bool handles_gaps = true) {
        Lines told;
        TopicOptions topic;
        if (handles_gaps) {
            topic.events.on_gap = [&](const Gap& gap) { told.emplace_back(to_string(gap.cause)); };
        }
        const auto on_message = [&](std::span<const std::byte> bytes, const Header&) {
            told.emplace_back(reinterpret_cast<const char*>(bytes.data()), bytes.size());
        };
        const auto reader =
            archive_client::TopicReading::open(*client, "t", start, on_message, topic, connector()).value();
        CHECK(run_until([&] {
            replays_seen += counter(counter_type::kReplaySessions).value().value;
            return reader->poll(16) == 0 && (reader->is_caught_up() || reader->error());
        }));
        if (reader->error()) {
            told.push_back(reader->error()->message);
        }
        cursor = reader->cursor();
        return told;
    }
    std::int64_t count(std::int32_t type_id) {
        run(milliseconds(600));
        return counter(type_id).value().value;
    }

    std::string cursor;             ///< where the last reader has ended
    std::int64_t replays_seen = 0;  ///< at each poll of a reader

  private:
    [[nodiscard]] archive_client::TopicLink::Connect connector() const {
        return [this](ArchiveClientOptions made) {
            return archive_client::async_connect(*client, std::move(made));
        };
    }
};

}  // namespace

TEST_CASE("topic: a long list of runs gets changes appended, and is whole again after a crash or an end") {
    TopicRig rig;
    const auto list = [&rig] {
        const auto bytes = rig.back_up().at(archive::kTopicsFileName);
        return std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size());
    };
    const auto is_whole = [](const std::string& text) {
        return archive::Notes::parse(text).value().text() == text;
    };
    Lines sent;
    std::string before;
    for (int appended = 0; appended < 5; appended = list().starts_with(before) ? appended + 1 : 0) {
        REQUIRE(sent.size() < 200);
        before = list();
        rig.write(sent.emplace_back(std::to_string(sent.size())));
        rig.run(milliseconds(100));
    }
    const std::string text = list();
    CHECK(text.size() - before.size() < 400);
    CHECK(!is_whole(text));
    for (std::size_t length = before.size(); length <= text.size(); ++length) {
        const auto runs = archive::Notes::parse(text.substr(0, length))
                              .value_or(archive::Notes{})
                              .topics.at("t")
                              .runs.size();
        CHECK((runs == sent.size() || (runs == sent.size() - 1 && length < text.size())));
    }
    std::string damaged = text;
    damaged[before.rfind("run ") + 4] ^= 1;
    CHECK(!archive::Notes::parse(damaged));

    TopicRig::Files crashed = rig.back_up();
    rig.stop();
    CHECK(is_whole(list()));
    std::ranges::copy(std::as_bytes(std::span(std::string_view("topic t 1"))),
        std::back_inserter(crashed.at(archive::kTopicsFileName)));
    rig.restore(crashed);
    rig.start();
    CHECK(rig.read() == sent);
    rig.stop();
    CHECK(is_whole(list()));
}

TEST_CASE("topic: short runs come without replays, and a damaged one is still a gap") {
    TopicRig rig;
    Lines sent;
    for (std::size_t run = 0; run < 90; ++run) {
        const auto writer = rig.open_writer();
        rig.send(*writer, sent.emplace_back("run " + std::to_string(run)));
        rig.send(*writer, sent.emplace_back(run * 90, 'x'));
        rig.flush(*writer);
    }
    rig.run(seconds(3));
    CHECK(rig.read() == sent);
    CHECK(rig.replays_seen == 0);

    rig.stop();
    TopicRig::Files files = rig.back_up();
    files.at("40-0.rec").at(33) ^= std::byte{1};
    rig.restore(files);
    rig.start();
    const Lines told = rig.read();
    CHECK(rig.replays_seen > 0);
    REQUIRE(told.size() >= sent.size() - 1);
    CHECK(told[80] == to_string(GapCause::kDamaged));
    CHECK(std::equal(sent.begin(), sent.begin() + 80, told.begin()));
    CHECK(std::equal(sent.rbegin(), sent.rend() - 82, told.rbegin()));
}

TEST_CASE("topic: a short run with the files of another one is a gap") {
    TopicRig rig;
    for (const char* text : {"a", "b", "c"}) {
        rig.write(text);
    }
    rig.run(seconds(3));
    rig.stop();
    TopicRig::Files files = rig.back_up();
    files.at("1-0.rec") = files.at("0-0.rec");
    files.at("1-0.crc") = files.at("0-0.crc");
    rig.restore(files);
    rig.start();
    CHECK(rig.read() == Lines{"a", std::string(to_string(GapCause::kDamaged)), "c"});
}

TEST_CASE("topic: a start at a time among many open runs and many short ones gets its answer") {
    TopicRig rig;
    std::vector<std::unique_ptr<TopicWriter>> writers;
    for (int i = 0; i < 20; ++i) {
        rig.send(*writers.emplace_back(rig.open_writer()), "early");
        rig.flush(*writers.back());
    }
    rig.run(seconds(1));
    const TopicStart start = TopicStart::at(rig.clock().epoch_ns());
    rig.run(seconds(1));
    Lines sent;
    while (sent.size() < 80) {
        rig.write(sent.emplace_back(std::to_string(sent.size())));
        rig.run(milliseconds(100));
    }
    CHECK(rig.read(start) == sent);
}

TEST_CASE("topic: writers that take turns with a flush are read in that order, whatever the clock does") {
    TopicRig rig;
    const std::array writers{rig.open_writer(), rig.open_writer()};
    Lines sent;
    for (const std::size_t turn : {1U, 0U, 1U, 1U, 0U, 1U, 0U, 0U, 1U}) {
        rig.send(*writers.at(turn), sent.emplace_back(std::to_string(sent.size())));
        rig.flush(*writers.at(turn));
        rig.clock().set_wall(milliseconds(-40));
    }
    CHECK(rig.read() == sent);
    rig.stop();
    rig.clock().set_wall(seconds(-3600));
    rig.start();
    rig.flush(*writers[1]);
    rig.send(*writers[0], sent.emplace_back("restarted"));
    rig.flush(*writers[0]);
    CHECK(rig.read() == sent);
}

TEST_CASE("topic: a start by time brings no old message after the archive was killed") {
    TopicRig rig;
    const auto writer = rig.open_writer();
    rig.send(*writer, "old");
    rig.flush(*writer);
    rig.run(seconds(1));
    const std::int64_t since_ns = rig.clock().epoch_ns();
    rig.run(seconds(1));
    const TopicRig::Files killed = rig.back_up();
    rig.stop();
    rig.restore(killed);
    rig.start();
    rig.write("new");
    CHECK(rig.read(TopicStart::at(since_ns)) == Lines{"new"});
}

TEST_CASE("topic: a loss ends a reader that has no handler for gaps, and names the cursor after it") {
    TopicRig rig(seconds(2));
    rig.write("read");
    REQUIRE(rig.read() == Lines{"read"});
    const TopicStart start = TopicStart::after(rig.cursor);
    rig.write("purged");
    rig.run(seconds(4));
    rig.write("kept");
    const Lines told = rig.read(start, false);
    REQUIRE(told.size() == 1);
    CHECK(rig.read(TopicStart::after(rig.cursor)) == Lines{"PURGED", "kept"});
    const std::size_t at = told[0].find("t2-");
    REQUIRE(at != std::string::npos);
    CHECK(
        rig.read(TopicStart::after(told[0].substr(at, told[0].find(' ', at) - at)), false) == Lines{"kept"});
}

TEST_CASE("topic: no flush vouches for messages that a restore has removed") {
    for (const bool is_copy_hot : {false, true}) {
        TopicRig rig;
        const auto writer = rig.open_writer();
        rig.send(*writer, "saved");
        rig.flush(*writer);
        is_copy_hot ? rig.run(seconds(1)) : rig.stop();
        const TopicRig::Files copy = rig.back_up();
        is_copy_hot ? void() : rig.start();
        rig.send(*writer, "lost");
        rig.flush(*writer);
        rig.stop();
        rig.restore(copy);
        rig.start();
        rig.run(seconds(2));
        Result<bool> is_durable = false;
        CHECK(rig.run_until([&] { return !(is_durable = writer->poll_flush()) || *is_durable; }));
        CHECK_FALSE(is_durable.has_value());
    }
}

TEST_CASE("topic: a cursor of a history that a restore has replaced is refused") {
    TopicRig rig;
    rig.write("saved");
    rig.stop();
    const TopicRig::Files copy = rig.back_up();
    rig.start();
    REQUIRE(rig.read() == Lines{"saved"});
    const std::string sound = rig.cursor;
    rig.write("lost");
    REQUIRE(rig.read() == Lines{"saved", "lost"});
    const std::string stale = rig.cursor;
    rig.stop();
    rig.restore(copy);
    rig.start();
    rig.write("new");
    rig.write("newer");
    CHECK(rig.read(TopicStart::after(sound)) == Lines{"new", "newer"});
    const Lines told = rig.read(TopicStart::after(stale));
    REQUIRE(told.size() == 1);
    CHECK(told[0].find("restored") != std::string::npos);
}

TEST_CASE("topic: a restore under an idle writer shows as a gap, and fails a later flush") {
    TopicRig rig;
    const auto writer = rig.open_writer();
    rig.send(*writer, "saved");
    rig.flush(*writer);
    rig.stop();
    const TopicRig::Files copy = rig.back_up();
    rig.start();
    rig.send(*writer, "lost");
    rig.flush(*writer);
    rig.stop();
    rig.restore(copy);
    rig.start();
    rig.run(seconds(6));
    CHECK(rig.count(counter_type::kTopicGaps) > 0);
    CHECK(rig.run_until([&] { return !writer->poll_flush() || writer->error(); }));
}

TEST_CASE("topic: a hole that an idle writer leaves open is a gap for readers, and can still be filled") {
    TopicRig rig;
    const auto writer = rig.open_writer();
    const auto other = rig.client->add_subscription(TopicRig::kChannel, kStream).value();
    rig.send(*writer, "first");
    rig.flush(*writer);
    rig.stop();
    rig.send(*writer, "late");
    other->poll([](std::span<const std::byte>, const Header&) {}, 100);
    rig.run(milliseconds(10));
    rig.start();
    rig.write("other");
    rig.run(seconds(6));
    const Lines before = rig.read();
    CHECK(std::ranges::count(before, "BROKEN_OFF") == 1);
    CHECK(before.size() == 3);
    CHECK(rig.count(counter_type::kTopicGaps) == 1);
    const std::string cursor = rig.cursor;
    rig.flush(*writer);
    CHECK(rig.read(TopicStart::after(cursor)) == Lines{"late"});
    CHECK(rig.read() == Lines{"first", "other", "late"});
    CHECK(rig.count(counter_type::kTopicGaps) == 0);
}

TEST_CASE("topic: a writer sends again what only a subscriber has got") {
    for (const Lines& more : {Lines{}, Lines{"short"}}) {
        TopicRig rig;
        const auto writer = rig.open_writer();
        const auto other = rig.client->add_subscription(TopicRig::kChannel, kStream).value();
        const auto drain = [&] { return other->poll([](std::span<const std::byte>, const Header&) {}, 100); };
        Lines sent{"first"};
        rig.send(*writer, sent[0]);
        rig.flush(*writer);
        rig.stop();
        // The writer has not noticed. The eighth long message ends the term, and is given up.
        while (sent.size() < 8) {
            rig.send(*writer, sent.emplace_back(8000, static_cast<char>('a' + sent.size())));
            drain();
        }
        auto& publication =
            const_cast<ExclusivePublication&>(*writer->publication());  // NOLINT(*-const-cast)
        REQUIRE(publication.offer(std::vector<std::byte>(8000)).is_admin_action());
        for (const std::string& text : more) {
            rig.send(*writer, sent.emplace_back(text));
        }
        drain();
        rig.run(milliseconds(10));
        rig.start();
        rig.flush(*writer);
        rig.send(*writer, sent.emplace_back("last"));
        rig.flush(*writer);
        CHECK(rig.read() == sent);
    }
}

TEST_CASE("topic: an outage is a gap only where a plain publisher has been") {
    TopicRig rig;
    rig.write("named");
    rig.stop();
    rig.start();
    auto plain = rig.client->add_exclusive_publication(TopicRig::kChannel, kStream).value();
    rig.send(*plain, "plain");
    plain.reset();
    rig.run(seconds(1));
    REQUIRE(rig.read() == Lines{"named", "plain"});
    rig.stop();
    rig.start();
    rig.write("later");
    CHECK(rig.read() == Lines{"named", "plain", "OUTAGE", "later"});
    CHECK(rig.count(counter_type::kTopicGaps) == 1);
}

TEST_CASE("topic: writers that open together get only its places") {
    TopicRig rig;
    std::vector<std::unique_ptr<TopicWriter>> writers;
    while (writers.size() < kOpenRunsMax + 3) {
        writers.push_back(rig.open_writer());
    }
    const auto has_answer = [](const auto& writer) {
        writer->poll();
        return writer->is_ready() || writer->error();
    };
    REQUIRE(rig.run_until([&] { return std::ranges::count_if(writers, has_answer) == std::ssize(writers); }));
    CHECK(std::ranges::count_if(writers, [](const auto& writer) {
        return writer->error() && writer->error()->message.find("has its 64 publishers") != std::string::npos;
    }) == 3);
}

TEST_CASE("topic: keep deletes what was stored while the clock was a year ahead") {
    TopicRig rig(seconds(5));
    const Duration year = seconds(365 * 86'400);
    rig.clock().set_wall(year);
    rig.write("ahead");
    rig.run(seconds(1));
    rig.clock().set_wall(Duration{} - year);
    rig.run(seconds(6));
    rig.write("right");
    CHECK(rig.read() == Lines{"right"});
}

TEST_CASE("topic: two writers are read whole after the clock was ahead") {
    TopicRig rig;
    rig.clock().set_wall(seconds(3600));
    const auto steady = rig.open_writer();
    const auto send_for_a_while = [&](const std::string& text) {
        rig.send(*steady, text);
        rig.flush(*steady);
        rig.run_until([&] { return !steady->poll_flush(); }, seconds(2));
    };
    send_for_a_while("before");
    rig.write("guest");
    send_for_a_while("between");
    send_for_a_while("still ahead");
    rig.clock().set_wall(seconds(-3600));
    send_for_a_while("stepping");
    send_for_a_while("after");
    CHECK(rig.read() == Lines{"before", "guest", "between", "still ahead", "stepping", "after"});
}

TEST_CASE("topic: a publisher whose ids are 0 does not hide an outage") {
    TopicRig rig;
    const auto publish = [&](const std::string& ids, const std::string& text) {
        const auto plain = rig.client->add_exclusive_publication(TopicRig::kChannel + ids, kStream).value();
        rig.send(*plain, text);
    };
    publish("", "first");
    rig.run(seconds(1));
    rig.stop();
    rig.start();
    publish("|session-id=0|init-term-id=0|term-id=0|term-offset=0", "second");
    rig.run(seconds(1));
    CHECK(rig.read() == Lines{"first", "OUTAGE", "second"});
}

TEST_CASE("topic: a restart leaves the time of the newest message as it was") {
    TopicRig rig;
    const auto writer = rig.open_writer();
    rig.send(*writer, "only");
    rig.flush(*writer);
    const std::int64_t newest_ms = rig.count(counter_type::kTopicNewestMs);
    rig.run(seconds(5));
    rig.stop();
    rig.start();
    CHECK(std::abs(rig.count(counter_type::kTopicNewestMs) - newest_ms) <= 20);
}

TEST_CASE("topic: its notes keep the first version until a plain publisher has come") {
    Notes notes;
    notes.topics["t"] = {.id = 5, .own_stream_id = 9, .run_count = 1, .runs = {{0, TopicRun{}}}};
    CHECK(notes.text().starts_with("fulmar-topics 1\n"));
    notes.topics["t"].has_had_plain = true;
    const std::string text = notes.text();
    CHECK(text.starts_with("fulmar-topics 2\n"));
    CHECK(Notes::parse(text).value().text() == text);
    CHECK_FALSE(Notes::parse(text.substr(0, text.size() - 1)));
    notes.topics["t"].runs[0].gaps = 2;
    CHECK(notes.text().starts_with("fulmar-topics 3\n"));
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a failure throws
    CHECK(Notes::parse(notes.text()).value().topics["t"].runs[0].gaps == 2);
}

}  // namespace fulmar::archive_server::test
