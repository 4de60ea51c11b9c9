#include "scripted_application.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/application/tape_player.h"

namespace fulmar::sequencer::test::rehearsals {

using Verdict = ReplayOutcome::Verdict;
using Lines = std::vector<std::string>;

/// A tape on which the gateway is source 1 and the application is source 2. Its next index is 3.
struct Scene {
    Scene() {
        ApplicationHost nobody;
        begin(HostSnapshot(nobody), {.max_length = 8, .is_empty = 1});
        put(log.open("gate"));
        put(log.open("app", SourceKind::kGroup));
    }
    void begin(HostSnapshot snapshot, const tape::Begin& head) {
        Bytes file;
        while (!snapshot.step(file).value()) {
        }
        bytes.clear();
        tape::append_frame(tape::FrameKind::kBegin, bytes_of(head), bytes);
        tape::append_frame(tape::FrameKind::kSnapshot, file, bytes);
    }
    void put(const Bytes& entry) {
        tape::append_frame(tape::FrameKind::kEntry, entry, bytes);
        REQUIRE(host.apply(entry, host.position() + 1));
    }
    void ask(std::initializer_list<Words> inputs) {
        put(log.batch(1, host.order().find("gate")->sequence + 1, inputs));
    }
    void answer(std::initializer_list<Words> outputs) {
        put(log.batch(2, host.order().find("app")->sequence + 1, outputs));
    }

    /// Plays the tape a byte at a time.
    ReplayOutcome play(
        const ReplayOptions& options = {}, std::uint32_t version = 1, std::string_view error = "") {
        Bytes whole = bytes;
        tape::append_frame(tape::FrameKind::kEnd, raw(error), whole);
        build.heard.clear();
        TapePlayer player("app", version, build, options, {.compare_interval = 4});
        for (std::size_t at = 0; at < whole.size() && player.wants_more(); ++at) {
            player.take({&whole[at], 1});
        }
        return player.outcome();
    }

    OrderLog log;
    Bytes bytes;
    Scripted original;
    ApplicationHost host{{.compare_interval = 4}};
    Replica& replica = host.add("app", 1, original);
    Scripted build;
};

/// `INDEX INPUT =EQUAL -LOGGED +OWN` for each difference.
Lines lines_of(const ReplayOutcome& outcome) {
    Lines lines;
    for (const Findings::Difference& each : outcome.findings.first) {
        std::string line = std::to_string(each.index) + " " +
                           (each.input ? text_of(each.input->bytes) : "?") + " =" +
                           std::to_string(each.equal);
        for (const Findings::Message& output : each.logged) {
            line += " -" + text_of(output.bytes);
        }
        for (const Findings::Message& output : each.own) {
            line += " +" + text_of(output.bytes);
        }
        lines.push_back(line);
    }
    return lines;
}

TEST_CASE_FIXTURE(Scene, "rehearsal: another, one more or one less output is one difference") {
    ask({{"reply a"}, {"reply b;reply c"}, {"reply d"}, {"nothing"}, {"reply g"}, {"publish h"},
        {"reply i"}});
    answer({{"A", 1, 3}, {"B", 1, 3}, {"b", 1, 4}, {"d", 1, 5}});
    answer({{"e", 1, 5}, {"f", 1, 6}, {"h", 1, 8}, {"i", 1, 9}});
    const ReplayOutcome all = play();
    CHECK(all.verdict == Verdict::kDifferent);
    CHECK(all.findings.outputs == 8);
    CHECK(all.cut_off == 0);
    CHECK(lines_of(all) == Lines{"3 reply a =0 -A -B +a", "4 reply b;reply c =1 +c", "5 reply d =1 -e",
                               "6 nothing =0 -f", "7 reply g =0 +g", "8 publish h =0 -h +h"});

    CHECK(lines_of(play({.from = 4, .to = 5})) == Lines{"4 reply b;reply c =1 +c", "5 reply d =1 -e"});
    CHECK(build.heard.back() == "5 from 1: reply d");
    CHECK(play({.from = 9}).verdict == Verdict::kEqual);
    for (const ReplayOptions& options :
        {ReplayOptions{.from = 10}, {.from = 9, .to = 99}, {.from = 5, .to = 4}}) {
        CHECK(play(options).verdict == Verdict::kUnknown);
    }
}

TEST_CASE_FIXTURE(Scene, "rehearsal: outputs that the log's end has cut off are no differences") {
    ask({{"reply a;reply b"}, {"reply c"}});
    CHECK(play().verdict == Verdict::kUnknown);
    answer({{"a", 1, 3}});
    CHECK(play().verdict == Verdict::kEqual);
    CHECK(play().cut_off == 2);
    CHECK(play({}, 1, "a piece is damaged").verdict == Verdict::kUnknown);
}

TEST_CASE_FIXTURE(Scene, "rehearsal: all differences are counted, and a hundred are kept") {
    for (int round = 0; round < 150; ++round) {
        ask({{"reply a"}});
        answer({{"b", 1, log.index}});
    }
    CHECK(play().findings.differences == 150);
    CHECK(lines_of(play()).back() == "201 reply a =0 -b +a");
}

TEST_CASE_FIXTURE(Scene, "rehearsal: a timer's outputs belong to the index at which it fires") {
    build.scripts[7] = "publish late";
    ask({{"timer 7 1"}});
    put(log.tick());
    answer({{"early", kEverybody, 4}});
    CHECK(lines_of(play()) == Lines{"4 ? =0 -early +late"});
}

TEST_CASE_FIXTURE(
    Scene, "rehearsal: state hashes of the same version are compared, also after a difference") {
    ask({{"x"}, {"y"}});
    put(log.state_hash(2, 4, 99));
    ask({{"x"}, {"y"}, {"z"}});
    put(log.state_hash(2, 8, 98));
    const Findings findings = play().findings;
    REQUIRE(findings.differences == 2);
    CHECK(findings.first[0].kind == Findings::Kind::kState);
    CHECK(findings.first[0].own_hash == replica.states().compared_state().hash);
    CHECK(findings.first[1].logged_hash == 98);
    CHECK(play({}, 2).findings.states == 0);
}

TEST_CASE_FIXTURE(Scene, "rehearsal: a refusal stands for the output that is too long") {
    ask({{"reply a;reply much_too_long;reply b"}});
    answer({{"a", 1, 3}});
    put(log.refused(2, 2, 1, RefusalReason::kTooLong));
    answer({{"b", 1, 3}});
    CHECK(play().verdict == Verdict::kEqual);
    CHECK(build.heard == original.heard);
    put(log.refused(2, 4, 1, RefusalReason::kTooLong));
    CHECK(play().findings.first.at(0).kind == Findings::Kind::kRefusal);
}

TEST_CASE_FIXTURE(Scene, "rehearsal: the outputs that wait in a snapshot do not count as compared") {
    ask({{"reply a"}});
    begin(HostSnapshot(host, replica, {}), {.max_length = 8, .index = 3});
    ask({{"reply b"}});
    answer({{"a", 1, 3}, {"b", 1, 4}});
    put(log.state_hash(2, 4, replica.states().compared_state().hash));
    const ReplayOutcome outcome = play();
    CHECK(outcome.verdict == Verdict::kEqual);
    CHECK(outcome.from == 4);
    CHECK(outcome.findings.outputs == 1);
    CHECK(outcome.findings.states == 1);
}

TEST_CASE_FIXTURE(Scene, "rehearsal: a throw ends it, and is named with its index") {
    ask({{"throw up"}, {"reply a"}});
    const ReplayOutcome outcome = play();
    CHECK(outcome.verdict == Verdict::kDifferent);
    CHECK(outcome.error.value().message == "the application 'app' ended at index 3: it threw: up");
}

TEST_CASE_FIXTURE(Scene, "rehearsal: a tape with a damaged snapshot or a frame out of place proves nothing") {
    const std::size_t head = tape::frame_length(sizeof(tape::Begin));
    ask({{"reply a"}});
    answer({{"a", 1, 3}});
    REQUIRE(play().verdict == Verdict::kEqual);
    for (const std::size_t at : {std::size_t{0}, std::size_t{4}, std::size_t{7}, head, head + 8, head + 40}) {
        for (const std::byte flip : {std::byte{1}, std::byte{2}, std::byte{3}}) {
            bytes[at] ^= flip;
            CHECK(play().verdict == Verdict::kUnknown);
            bytes[at] ^= flip;
        }
    }
}

TEST_CASE("rehearsal: the build never becomes live, and outputs that nobody logs do not pile up") {
    Scripted build;
    ApplicationHost host;
    Rehearsal rehearsal(host, "app", 1, build);
    REQUIRE(host.apply(OrderLog().tick(), 1));
    host.on_live();
    CHECK(build.live == 0);

    Outbox& own = rehearsal.replica().outbox();
    for (std::uint64_t index = 1; index <= Comparison::kWaitingMax + 10; ++index) {
        own.add({}, kEverybody, index);
    }
    rehearsal.comparison().on_input({});
    CHECK(own.size() < Comparison::kWaitingMax);
    rehearsal.comparison().on_logged({.cause = 1});
    CHECK(rehearsal.comparison().findings().differences == 0);
    CHECK(rehearsal.comparison().cut_off() == Comparison::kWaitingMax + 10);
}

}  // namespace fulmar::sequencer::test::rehearsals
