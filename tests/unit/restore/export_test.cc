// Exports of the order: what is selected, how it is written, and what happens when a part is missing.
#include <nlohmann/json.hpp>

#include "apps/fulmar/stored/order_export.h"
#include "base/prng.h"
#include "drivers/output/escapes.h"
#include "fulmar/sbe/schema_xml.h"
#include "order_writer.h"
#include "sequencer/order/keeping_entries.h"

using namespace fulmar;
using namespace fulmar::cli;
using namespace fulmar::restore_test;

namespace {

struct Exported {
    Status status = Done{};
    std::string text;
    std::string told;

    [[nodiscard]] std::vector<nlohmann::json> objects() const {
        std::vector<nlohmann::json> all;
        for (std::size_t at = 0; at < text.size(); at = text.find('\n', at) + 1) {
            all.push_back(nlohmann::json::parse(text.substr(at, text.find('\n', at) - at)));
        }
        return all;
    }
    [[nodiscard]] std::vector<int> indexes() const {
        std::vector<int> all;
        for (const nlohmann::json& object : objects()) {
            all.push_back(object["index"]);
        }
        return all;
    }
    [[nodiscard]] bool has_failed_with(std::string_view words) const {
        return !status && status.error().message.find(words) != std::string::npos;
    }
};

Exported export_of(const std::vector<Bytes>& log, const OrderSelection& selection,
    OrderFormat format = OrderFormat::kJson, std::vector<sbe::ResolvedSchema> schemas = {}) {
    Exported exported;
    OrderFormatter formatter(format, std::move(schemas));
    OrderExport out(selection, formatter,
        {.write = [&](std::string_view lines) -> Status {
             exported.text += lines;
             return Done{};
         },
            .tell = [&](const std::string& line) { exported.told += line + "\n"; }});
    out.begin({"the log", "look elsewhere"}, {}, {});
    for (auto message = log.begin(); message != log.end() && out.wants_more(); ++message) {
        out.take(*message);
    }
    out.on_end_of_log();
    exported.status = out.finish();
    return exported;
}

/// The indexes 3 to 5 are orders, and 6 and 7 answer the first two. 8 is a tick.
std::vector<Bytes> small_log() {
    OrderWriter order;
    return {order.opened("desk"), order.opened("engine", sequencer::SourceKind::kGroup),
        order.batch(1, {"a", "b", "c"}), order.batch(2, {"A", "B"}, 3), order.tick()};
}

OrderSelection between(std::string_view from, std::string_view to) {
    return {.from = *parse_from(from), .to = *parse_to(to)};
}

std::string escaped(void (*append)(std::string_view, std::string&), std::string_view bytes) {
    std::string out;
    append(bytes, out);
    return out;
}

std::vector<sbe::ResolvedSchema> order_schema() {
    auto schema =
        sbe::read_xml(R"(<sbe:messageSchema xmlns:sbe="http://fixprotocol.io/2016/sbe" id="9" version="0">
        <types><composite name="messageHeader">
            <type name="blockLength" primitiveType="uint16"/><type name="templateId" primitiveType="uint16"/>
            <type name="schemaId" primitiveType="uint16"/><type name="version" primitiveType="uint16"/>
        </composite><type name="Symbol" primitiveType="char" length="4"/></types>
        <sbe:message name="Order" id="1">
            <field name="price" id="1" type="int8"/><field name="symbol" id="2" type="Symbol"/>
        </sbe:message></sbe:messageSchema>)");
    REQUIRE(schema);
    auto resolved = sbe::ResolvedSchema::resolve(*std::move(schema));
    REQUIRE(resolved);
    std::vector<sbe::ResolvedSchema> schemas;
    schemas.push_back(*std::move(resolved));
    return schemas;
}

}  // namespace

TEST_CASE("an export selects by index, time, source, cause and count") {
    const std::vector<Bytes> log = small_log();
    using Indexes = std::vector<int>;
    CHECK(export_of(log, {}).indexes() == Indexes{1, 2, 3, 4, 5, 6, 7, 8});
    CHECK(export_of(log, between("4", "6")).indexes() == Indexes{4, 5, 6});
    CHECK(export_of(log, between("2027-01-15T08:00:00.000002001Z", "2027-01-15T09:00:00.000003+01:00"))
              .indexes() == Indexes{4, 5, 6});
    CHECK(export_of(log, {.sources = {"engine"}}).indexes() == Indexes{2, 6, 7});
    CHECK(export_of(log, {.cause = 4}).indexes() == Indexes{7});
    CHECK(export_of(log, {.sources = {"desk"}, .count = 2}).indexes() == Indexes{1, 3});
    CHECK(export_of(log, between("4", "8")).status);
}

TEST_CASE("an export fails if a part of its selection is missing") {
    std::vector<Bytes> log = small_log();
    CHECK(export_of(log, between("", "9")).has_failed_with("ends with index 8"));
    CHECK(export_of(log, {.sources = {"dsek"}}).has_failed_with("no source is named 'dsek'"));
    SUBCASE("at the beginning") {
        log.erase(log.begin(), log.begin() + 2);
        CHECK(export_of(log, between("2", "")).has_failed_with("whose oldest event is index 3"));
        CHECK(export_of(log, between("2027-01-15", "")).has_failed_with("look elsewhere"));
        CHECK(export_of(log, between("", "2")).has_failed_with("index 2 is not in the log"));
        CHECK(export_of(log, between("2", ""), OrderFormat::kCsv).text.empty());
        CHECK(export_of(log, between("3", "")).status);
        const Exported all = export_of(log, {});
        CHECK(all.status);
        CHECK(all.told.starts_with("the log begins with index 3"));
    }
    SUBCASE("in the middle") {
        log.erase(log.begin() + 2);
        const Exported all = export_of(log, {});
        CHECK(all.has_failed_with("lacks 3 indexes"));
        CHECK(all.indexes() == std::vector{1, 2, 6, 7, 8});
        CHECK(export_of(log, between("4", "")).has_failed_with("whose next event is index 6"));
        CHECK(export_of(log, between("6", "")).status);
        CHECK(export_of(log, between("", "2")).status);
    }
    SUBCASE("in a damaged batch") {
        log[2].resize(log[2].size() - 8);
        CHECK(export_of(log, {}).has_failed_with("the event after index 2"));
    }
}

TEST_CASE("an export fails if its output cannot be written") {
    OrderFormatter formatter(OrderFormat::kText, {});
    OrderExport out({}, formatter,
        {.write = [](std::string_view) -> Status { return fail(ErrorCode::kStorageSpace, "full"); },
            .tell = {}});
    out.begin({}, {}, {});
    out.take(small_log().front());
    CHECK(!out.finish());
}

TEST_CASE("each format has the time in UTC, and a message's bytes") {
    OrderWriter order;
    const std::vector<Bytes> log{order.opened("a: b"), order.batch(1, {std::string("=\"\xff\\\n\0", 6)})};
    const OrderSelection second = between("2", "");
    CHECK(export_of(log, second, OrderFormat::kText).text ==
          R"(2 2027-01-15T08:00:00.000001000Z message from a\x3a b epoch 1 sequence 1: ="\xff\\\x0a\x00)"
          "\n");
    CHECK(export_of(log, second, OrderFormat::kCsv).text ==
          "index,time,event,from,to,epoch,sequence,cause,details,length,message,hex\n"
          R"(2,2027-01-15T08:00:00.000001000Z,message,"a: b",,1,1,,,6,"'=""\xff\\\x0a\x00","3d22ff5c0a00")"
          "\n");
    const nlohmann::json object = export_of(log, second).objects().at(0);
    CHECK(object["hex"] == "3d22ff5c0a00");
    CHECK(object["time"] == "2027-01-15T08:00:00.000001000Z");
    CHECK(object["time_ns"] == kFirstTime + 1000);
    CHECK(object["from"] == "a: b");
}

TEST_CASE("text that a spreadsheet or a terminal would obey stays text") {
    for (const std::string formula : {"=1+1", "+1", "-1", "@SUM(A1)", "  =1", "\uff1d1", "'quoted"}) {
        CHECK(escaped(drivers::append_csv_text, formula) == "\"'" + formula + "\"");
    }
    CHECK(escaped(drivers::append_csv_text, "\t=1") == R"("\x09=1")");
    CHECK(escaped(drivers::append_csv_text, R"(a;=1;b; "@c;)") == R"("a\x3b=1;b\x3b ""@c;")");
    CHECK(escaped(drivers::append_csv_text, "1=1") == "\"1=1\"");
    CHECK(escaped(drivers::append_escaped, "\u00e4\x1b\xc2\x9b\xe2\x80\xa8\xc0\xaf") ==
          "\u00e4"
          R"(\x1b\xc2\x9b\xe2\x80\xa8\xc0\xaf)");
}

TEST_CASE("any bytes make the JSON string that the JSON library makes of them") {
    base::Prng draws(5);
    constexpr std::string_view kAwkward = "\"\\a\n\x7f\x80\x9f\xa0\xbf\xc2\xe0\xed\xef\xf0\xf4\x90";
    for (int round = 0; round < 5000; ++round) {
        std::string bytes(draws.below(6), ' ');
        std::ranges::generate(bytes, [&] { return kAwkward[draws.below(kAwkward.size())]; });
        const std::string back = nlohmann::json::parse(escaped(drivers::append_json_string, bytes));
        const std::string valid = nlohmann::json::parse(
            nlohmann::json(bytes).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
        CHECK(back == valid);
    }
}

TEST_CASE("a schema decodes messages into fields, and says why it cannot decode others") {
    OrderWriter order;
    const std::vector<Bytes> log{
        order.opened("desk"), order.batch(1, {std::string("\5\0\1\0\11\0\0\0\xfe=A1\0", 13), "short"})};
    const auto objects = export_of(log, between("2", ""), OrderFormat::kJson, order_schema()).objects();
    CHECK(objects.at(0)["type"] == "Order");
    CHECK(objects.at(0)["fields"] == nlohmann::json{{"price", -2}, {"symbol", "=A1"}});
    CHECK(objects.at(1).contains("undecoded"));
    CHECK(objects.at(1)["hex"] == "73686f7274");
    const std::string csv = export_of(log, between("2", "2"), OrderFormat::kCsv, order_schema()).text;
    CHECK(csv.find(",hex,type,undecoded,\"fields.price\",\"fields.symbol\"\n") != std::string::npos);
    CHECK(csv.ends_with(",\"Order\",,-2,\"'=A1\"\n"));
}

TEST_CASE("an entry without an index is a note of the next event") {
    OrderWriter order;
    const auto objects =
        export_of({order.tick(), sequencer::retired_entry({}, "engine"), order.tick(), order.tick()}, {})
            .objects();
    REQUIRE(objects.size() == 3);
    CHECK(objects[1]["note"] == "engine is retired");
    CHECK(!objects[2].contains("note"));
}

TEST_CASE("a bound is a number, a time or the end") {
    CHECK(parse_to("end")->is(Bound::Kind::kEnd));
    CHECK(parse_from("2027-01-15 08:00")->time_ns == kFirstTime);
    for (const char* wrong :
        {"-1", "1.5", "18446744073709551616", "yesterday", "2027-02-30T00:00Z", "2027-01-15"}) {
        CHECK(!parse_to(wrong));
    }
}

TEST_CASE("fields in a line of text are JSON, and do not hide where the message begins") {
    OrderWriter order;
    const std::vector<Bytes> log{
        order.opened("desk"), order.batch(1, {std::string("\5\0\1\0\11\0\0\0\1\": \\", 13)})};
    const std::string line = export_of(log, between("2", ""), OrderFormat::kText, order_schema()).text;
    const std::size_t begin = line.find('{');
    CHECK(nlohmann::json::parse(line.substr(begin, line.find(": ") - begin))["symbol"] == "\": \\");
}

TEST_CASE("an export that follows the order says once what it waits for") {
    OrderFormatter formatter(OrderFormat::kText, {});
    OrderSelection selection = between("", "99");
    selection.sources = {"desk", "dsek"};
    std::vector<std::string> told;
    OrderExport out(selection, formatter,
        {.write = [](std::string_view) -> Status { return Done{}; },
            .tell = [&](const std::string& line) { told.push_back(line); }});
    out.begin({"the log", ""}, {}, {});
    for (const Bytes& message : small_log()) {
        out.take(message);
    }
    out.on_caught_up();
    out.on_caught_up();
    REQUIRE(told.size() == 2);
    CHECK(told[0].starts_with("no source is named 'dsek' yet"));
    CHECK(told[1].starts_with("the log ends with index 8 for now: the export waits for index 99"));
}
