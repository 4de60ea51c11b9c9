// The messages on the page of `fulmar dev`: the query, the search in a member's directory, and the JSON.
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>

#include "apps/fulmar/stored/message_json.h"
#include "base/prng.h"
#include "drivers/status_server/http_text.h"
#include "fulmar/sbe/schema_xml.h"
#include "restore_rig.h"
#include "tests/temporary_directory.h"

namespace fulmar::message_search_test {
namespace {

using Json = nlohmann::json;
using Indexes = std::vector<std::uint64_t>;
using restore_test::kShape;

constexpr SourceId kDesk = 1;
constexpr SourceId kEngine = 2;
constexpr SourceId kRisk = 3;
/// The time is no bound here, so that a slow machine finds the same.
constexpr cli::BlockLimits kSmallBlocks{.block_length = 4096, .time = std::chrono::hours(1)};
constexpr cli::BlockLimits kSmallAllowance{.block_length = 4096, .bytes = 20'000, .time = kSmallBlocks.time};

Result<cli::MessageQuery> query_of(std::string_view text) {
    FULMAR_TRY(values, drivers::parse_query(text));
    return cli::parse_message_query(values);
}

Indexes indexes_in(const Json& messages) {
    Indexes indexes;
    for (const Json& message : messages) {
        indexes.push_back(message.at("index").get<std::uint64_t>());
    }
    return indexes;
}

bool notes(const Json& page, std::string_view words) {
    return page.at("note").is_string() && page.at("note").get<std::string>().find(words) != std::string::npos;
}

/// An order in a member's directory. The indexes 1 to 3 open its sources.
struct StoredOrder {
    StoredOrder() {
        for (const auto& [id, name] : all_names) {
            made.append(made.order.opened(name));
        }
    }

    /// Returns the index of the first message.
    std::uint64_t write(SourceId from, const std::vector<std::string>& texts, std::uint64_t cause = 0,
        SourceId to = kEverybody) {
        made.append(made.order.batch(from, texts, cause, to));
        return made.order.index() + 1 - texts.size();
    }

    /// A restore writes the directory.
    void store() {
        committed = made.place().position;
        (void)made.end_piece();
        drivers::MemoryDisk disk;
        REQUIRE(restore_test::restore_onto(made, {.to = restore_test::kEnd}, {&disk}));
        for (const port::DirectoryEntry& entry : disk.list()) {
            const restore_test::Bytes bytes = restore_test::read_file(disk, entry.name);
            std::ofstream(dir.path() + "/" + entry.name)
                .write(reinterpret_cast<const char*>(bytes.data()), std::ssize(bytes));
        }
    }

    void purge_first_segment() {
        REQUIRE(std::filesystem::remove(dir.path() + "/" + archive::segment_name(0, 0)));
        log_begin = kShape.segment_length;
    }

    Result<Json> try_to_ask(const std::string& text, const cli::BlockLimits& limits = kSmallBlocks) {
        FULMAR_TRY(query, query_of(text));
        FULMAR_TRY(log, cli::DirectoryLog::open(dir.path(), committed));
        log.recording.start_position = log_begin;
        cli::OrderBlocks blocks(log, limits);
        cli::SourceNames names(known_names, [this](cli::SourceNames::Table& table) {
            table = all_names;
            ++questions;
        });
        FULMAR_TRY(found, cli::find_messages(query, blocks, names));
        return Json::parse(cli::messages_json(found, names, *formatter));
    }
    Json ask(const std::string& text, const cli::BlockLimits& limits = kSmallBlocks) {
        const Result<Json> page = try_to_ask(text, limits);
        REQUIRE_MESSAGE(page.has_value(), (page ? std::string() : page.error().message));
        return *page;
    }
    Json at(std::uint64_t index) { return ask("index=" + std::to_string(index)).at("messages").at(0); }

    /// Returns the requests of all pages.
    Json walk(const std::string& text, const cli::BlockLimits& limits = kSmallBlocks) {
        Json all = Json::array();
        for (std::string before; before != "null";) {
            const Json page = ask(text + "&before=" + before, limits);
            all.insert(all.end(), page.at("messages").begin(), page.at("messages").end());
            REQUIRE(std::exchange(before, page.at("older").dump()) != page.at("older").dump());
        }
        return all;
    }

    const cli::SourceNames::Table all_names{{kDesk, "desk"}, {kEngine, "engine"}, {kRisk, "risk"}};
    restore_test::MadeBackup made;
    test::TemporaryDirectory dir;
    std::int64_t log_begin = 0;
    std::int64_t committed = 0;
    cli::SourceNames::Table known_names;
    int questions = 0;
    std::optional<cli::OrderFormatter> formatter{
        std::in_place, cli::OrderFormat::kJson, std::vector<sbe::ResolvedSchema>()};
};

/// It has several segments, and batches that are longer than a frame and than a block. Each batch of requests
/// is followed by the batch of their answers.
struct BusyOrder : StoredOrder {
    BusyOrder() {
        base::Prng draws{5};
        while (made.place().position < 3 * kShape.segment_length) {
            std::vector<std::string> texts(1 + draws.below(3));
            for (std::string& text : texts) {
                text.assign(1 + draws.below(draws.chance(0.5) ? 20 : 2500), 'q');
            }
            const std::uint64_t first = write(kDesk, texts, 0, kEngine);
            for (std::size_t i = 0; i < texts.size(); ++i) {
                requests.insert(requests.begin(), first + i);
                times[first + i] = made.order.time_ns() - static_cast<std::int64_t>(texts.size() - 1 - i);
            }
            write(kEngine, std::vector<std::string>(texts.size(), "done"), first, kDesk);
        }
        store();
    }

    Indexes requests;  ///< newest first
    std::map<std::uint64_t, std::int64_t> times;
};

TEST_CASE("a query is decoded as a form writes it, and a wrong one is refused") {
    const auto query = query_of("limit=200&from=a%2Fb+c&to=&time=2027-01-15+09%3A00%2B01:00&");
    REQUIRE(query);
    CHECK(query->limit == 200);
    CHECK(query->from == "a/b c");
    CHECK(query->to.empty());
    CHECK(query->time_ns == restore_test::kFirstTime);
    for (const std::string_view wrong :
        {"limit=0", "limit=201", "before=-1", "index=0", "index=1%0A2", "time=noon",
            "index=18446744073709551616", "index=4&from=desk", "to=a&to=b", "to=%4", "to=%zz", "sender=a"}) {
        CAPTURE(wrong);
        const auto refused = query_of(wrong);
        REQUIRE(!refused);
        CHECK(refused.error().message.find('\n') == std::string::npos);
    }
}

TEST_CASE("an index may have the page's #, and a refusal says what is wrong") {
    const auto query = query_of("index=%237");
    REQUIRE(query);
    CHECK(query->index == std::uint64_t{7});
    const auto refusal = [](std::string_view text) {
        const auto refused = query_of(text);
        return refused ? std::string() : refused.error().message;
    };
    CHECK(refusal("before=0") == "The parameter 'before' is '0', but must be a whole number of at least 1.");
    CHECK(refusal("time=9999-01-01T00:00:00Z").ends_with("in the years 1678 to 2261."));
    CHECK(refusal("time=2027-02-29").ends_with("%2B for +."));
}

TEST_CASE("only the names of loopback pass as its host") {
    for (const char* host : {"localhost", "LocalHost:80", "127.0.0.1:21000", "[::1]", "[::1]:80"}) {
        CHECK(drivers::is_loopback_host(host));
    }
    for (const char* host : {"", "example.org:80", "localhost.example.org", "127.0.0.1.example.org:80"}) {
        CHECK(!drivers::is_loopback_host(host));
    }
}

TEST_CASE("the pages have each request once, with its answer") {
    BusyOrder order;
    for (const std::string text : {"limit=40", "limit=40&from=desk", "limit=40&to=desk"}) {
        CAPTURE(text);
        const Json all = order.walk(text);
        CHECK(indexes_in(all) == order.requests);
        for (const Json& request : all) {
            REQUIRE(request.at("answers").size() == 1);
            CHECK(request.at("answers").at(0).at("cause") == request.at("index"));
        }
    }
    CHECK(order.questions == 1);
    CHECK(indexes_in(order.ask("limit=2").at("messages")) == Indexes{order.requests[0], order.requests[1]});
    CHECK(notes(order.ask("from=nobody"), "'nobody'"));
}

TEST_CASE("a message is found by its index, by its answer's index, and by its time") {
    BusyOrder order;
    for (std::size_t i = 0; i < order.requests.size(); i += 19) {
        const std::uint64_t index = order.requests[i];
        CAPTURE(index);
        const Json request = order.at(index);
        CHECK(request.at("index") == index);
        CHECK(request.at("from") == "desk");
        CHECK(request.at("to") == "engine");
        CHECK(order.at(request.at("answers").at(0).at("index").get<std::uint64_t>()) == request);
        const Json since = order.ask("limit=1&time=" + base::utc_text(order.times[index]));
        CHECK(since.at("messages") == Json::array({request}));
        CHECK(since.at("older") == index);
    }
    CHECK(notes(order.ask("index=2"), "'opened'"));
    CHECK(notes(order.ask("index=99999"), "ends with index " + std::to_string(order.made.order.index())));
    CHECK(notes(order.ask("time=2030-01-01"), "nothing since"));
}

TEST_CASE("a search stops at its bound, and the next page goes on") {
    StoredOrder order;
    const std::uint64_t rare = order.write(kRisk, {"limit"});
    while (order.made.place().position < 2 * kShape.segment_length) {
        order.write(kDesk, {std::string(900, 'q')});
    }
    order.store();
    const Json page = order.ask("from=risk", kSmallAllowance);
    CHECK(page.at("messages").empty());
    CHECK(notes(page, "its bound"));
    CHECK(page.at("older") == page.at("searched").at("first"));
    CHECK(page.at("older") > order.made.order.index() - 30);
    CHECK(indexes_in(order.walk("from=risk", kSmallAllowance)) == Indexes{rare});
    CHECK(notes(order.ask("to=risk&time=2020-01-01", kSmallAllowance), "its bound"));
}

TEST_CASE("a search shows nothing that is uncommitted, and says what is purged") {
    StoredOrder order;
    const std::uint64_t purged = order.write(kDesk, {"early"});
    while (order.made.place().position < 3 * kShape.segment_length / 2) {
        order.write(kDesk, {std::string(3000, 'q')});
    }
    const std::uint64_t answer = order.write(kEngine, {"late"}, purged);
    const std::int64_t commit = order.made.place().position;
    order.write(kDesk, {"uncommitted"});
    order.store();
    order.committed = commit;
    order.purge_first_segment();
    const Json page = order.ask("");
    CHECK(page.at("messages").at(0).at("index") == answer);
    CHECK(page.at("messages").at(0).at("cause") == purged);
    CHECK(page.at("messages").size() > 5);
    CHECK(page.at("older").is_null());
    CHECK(notes(page, "purged"));
    CHECK(notes(order.ask("index=" + std::to_string(purged)), "purged"));
    CHECK(notes(order.ask("index=1"), "begins at index " + page.at("searched").at("first").dump() + ","));
    CHECK(order.ask("time=2020-01-01").at("messages") == page.at("messages"));
    // A purge may also come during a search.
    order.log_begin = 0;
    CHECK(!order.try_to_ask(""));
}

TEST_CASE("answers to answers and late answers stand under their request, and a timer answers nothing") {
    StoredOrder order;
    const std::uint64_t slow = order.write(kDesk, {"slow"});
    while (order.made.order.index() < slow + cli::kAnswerReach) {
        order.write(kRisk, std::vector<std::string>(400, "x"));
    }
    const std::uint64_t request = order.write(kDesk, {"order"});
    const std::uint64_t checked = order.write(kRisk, {"checked"}, request);
    const std::uint64_t filled = order.write(kEngine, {"filled"}, checked);
    const std::uint64_t late = order.write(kEngine, {"at last"}, slow);
    const std::uint64_t greeting = order.write(kEngine, {"hello"}, 1);
    restore_test::Bytes of_timer = order.made.order.batch(kEngine, {"expired"}, request);
    sequencer::mark_as_of_timers(of_timer);
    order.made.append(of_timer);
    order.store();
    const Json messages = order.ask("limit=4").at("messages");
    REQUIRE(indexes_in(messages) == Indexes{greeting + 1, greeting, request, slow});
    CHECK(messages.at(0).at("cause").is_null());
    CHECK(indexes_in(messages.at(2).at("answers")) == Indexes{checked, filled});
    CHECK(indexes_in(messages.at(3).at("answers")) == Indexes{late});
    CHECK(order.at(slow) == messages.at(3));
}

TEST_CASE(
    "the note names each request whose answers are cut, and a search by their sender pages through them") {
    StoredOrder order;
    // The 100 requests of the page get 20 answers each.
    const std::uint64_t first = order.write(kDesk, std::vector<std::string>(100, "order"));
    Indexes answers;
    for (const std::uint64_t request : {first, first + 1}) {
        order.write(kRisk, {"checked"}, request);
        for (int i = 0; i < 25; ++i) {
            answers.push_back(order.write(kEngine, {"filled"}, request));
        }
    }
    order.store();
    const std::string both = std::to_string(first) + ", " + std::to_string(first + 1);
    CHECK(notes(order.ask("limit=100"), "Indexes " + both + " have more answers"));
    CHECK(notes(order.ask("limit=100&from=desk"), "Indexes " + both + " have more answers"));
    Indexes listed;
    for (const Json& request : order.walk("limit=10&from=engine")) {
        const Indexes of_page = indexes_in(request.at("answers"));
        listed.insert(listed.begin(), of_page.begin(), of_page.end());
    }
    CHECK(listed == answers);
}

TEST_CASE("a content is text, hex or fields, and a long one is cut") {
    auto schema =
        sbe::read_xml(R"(<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" id="9" version="0">
        <types><composite name="messageHeader">
            <type name="blockLength" primitiveType="uint16"/><type name="templateId" primitiveType="uint16"/>
            <type name="schemaId" primitiveType="uint16"/><type name="version" primitiveType="uint16"/>
        </composite><type name="Symbol" primitiveType="char" length="2"/></types>
        <sbe:message name="Order" id="1"><field name="id" id="1" type="uint64"/>
            <field name="lots" id="2" type="int8"/><field name="symbol" id="3" type="Symbol"/>
        </sbe:message></sbe:messageSchema>)");
    REQUIRE(schema);
    auto resolved = sbe::ResolvedSchema::resolve(*std::move(schema));
    REQUIRE(resolved);
    std::vector<sbe::ResolvedSchema> schemas;
    schemas.push_back(*std::move(resolved));
    StoredOrder order;
    order.formatter.emplace(cli::OrderFormat::kJson, std::move(schemas));

    const std::string markup = "<b>\"zo\u00eb\"\\</b>\n";
    const std::string encoded(
        "\x0b\0\1\0\x09\0\0\0\1\0\0\0\0\0\x20\0\xfe"
        "A\xff",
        19);
    const std::uint64_t first = order.write(kDesk, {markup, "a\xff", encoded, encoded.substr(0, 9)});
    std::string euros;
    while (euros.size() < 7500) {
        euros += "\u20ac";
    }
    const std::uint64_t long_one = order.write(kDesk, {euros});
    order.write(kDesk, std::vector<std::string>(199, "x"));
    order.store();

    CHECK(order.at(first).at("content") == markup);
    CHECK(order.at(first).at("to").is_null());
    CHECK(order.at(first + 1).at("format") == "hex");
    CHECK(order.at(first + 1).at("content") == "61ff");
    CHECK(
        order.at(first + 2).at("content") ==
        Json::parse(R"({"message":"Order","fields":{"id":"9007199254740993","lots":-2,"symbol":"A\\xff"}})"));
    CHECK(order.at(first + 3).at("content") == "0b0001000900000001");
    CHECK(order.at(long_one).at("content") == euros);
    CHECK(order.at(long_one).at("is_cut") == false);
    const Json cut = order.ask("limit=200").at("messages").at(199);
    CHECK(cut.at("is_cut") == true);
    CHECK(cut.at("format") == "text");
    CHECK(cut.at("length") == euros.size());
    CHECK(euros.starts_with(cut.at("content").get<std::string>()));
}

}  // namespace
}  // namespace fulmar::message_search_test
