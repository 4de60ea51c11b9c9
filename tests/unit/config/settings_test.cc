#include <algorithm>
#include <string>

#include <doctest/doctest.h>

#include "config/settings_loader.h"
#include "config/variables.h"

using namespace fulmar;
using namespace fulmar::config;

namespace {

/// A program's options, small.
struct Options {
    std::string dir = "/default";
    std::int32_t mtu = 1408;
    Duration patience = seconds(10);
    std::optional<std::int64_t> tag;
    IdleStrategy idle = IdleStrategy::kBackoff;
    bool is_strict = false;
    std::vector<std::string> ports{"udp"};
    std::vector<std::string> members;
};

SettingTable table_of(Options& o) {
    SettingTable table;
    table.add({"dir", "aeron.dir"}, o.dir, Text{}, "A directory.");
    table.add({"mtu-length", "aeron.mtu.length", "mtu"}, o.mtu, Bytes{64, 65504, LengthShape::kMultipleOf32},
        "A length.");
    table.add({"driver-timeout", "aeron.driver.timeout"}, o.patience,
        Time{milliseconds(1), seconds(60), Time::Bare::kMilliseconds}, "A time.");
    table.add(
        {"group-tag", "aeron.receiver.group.tag"}, o.tag, Maybe<Count>{{-5, 5}, "none"}, "A number or none.");
    table.add({"idle", "aeron.socket.so_rcvbuf"}, o.idle, idle_strategy_words(), "A word.");
    table.add_switch({"strict"}, o.is_strict, "A switch.");
    table.add_list({"port"}, o.ports, "A list.");
    table
        .add_custom(
            {"members"},
            [&o](std::string_view text) -> Status {
                o.members.emplace_back(text);
                return Done{};
            },
            [&o] { return std::to_string(o.members.size()); }, "A map.")
        .becomes_list([&o] { o.members.clear(); }, SettingRow::Kind::kMap);
    return table;
}

/// Options, their table and a loader, which belong together.
struct Loading {
    explicit Loading(SettingScope scope = {}) : loader(table, scope) {}

    Options options;
    SettingTable table = table_of(options);
    SettingsLoader loader;
};

std::string error_text(const Status& status) {
    if (status) {
        return "accepted";
    }
    CHECK(status.error().message.find('\n') == std::string::npos);
    return status.error().message;
}

bool contains(const std::string& text, const std::string& part) {
    return text.find(part) != std::string::npos;
}

Status apply_env(SettingsLoader& loader, const char* entry) {
    const char* environment[] = {entry, nullptr};
    return loader.apply_environment(environment);
}

/// ASCII as Windows editors save it under the name of Unicode.
std::string as_utf16(std::string_view text, bool is_big, bool is_marked) {
    std::string out = !is_marked ? "" : is_big ? "\xFE\xFF" : "\xFF\xFE";
    for (const char c : text) {
        out += is_big ? '\0' : c;
        out += is_big ? c : '\0';
    }
    return out;
}

}  // namespace

TEST_CASE("config: the stronger source wins in whatever order they come") {
    Loading all;
    REQUIRE(all.loader.apply_option("mtu-length", "8192").has_value());
    REQUIRE(all.loader.apply_define("-Daeron.mtu.length=4096").has_value());
    REQUIRE(apply_env(all.loader, "AERON_MTU_LENGTH=2048").has_value());
    REQUIRE(all.loader.apply_toml("mtu-length = 1024", "a.toml").has_value());
    CHECK(all.loader.origin("mtu-length").where == "--mtu-length");
    REQUIRE(all.loader.finish().has_value());
    CHECK(all.options.mtu == 8192);

    Loading weaker;
    REQUIRE(weaker.loader.apply_toml("mtu-length = 1024", "a.toml").has_value());
    CHECK(weaker.loader.origin("mtu-length").where == "file a.toml:1");
    REQUIRE(apply_env(weaker.loader, "AERON_MTU_LENGTH=2048").has_value());
    CHECK(weaker.loader.origin("mtu-length").where == "env AERON_MTU_LENGTH");
    REQUIRE(weaker.loader.apply_define("aeron.mtu.length=4096").has_value());
    CHECK(weaker.loader.origin("mtu-length").where == "-Daeron.mtu.length");
    REQUIRE(weaker.loader.finish().has_value());
    CHECK(weaker.options.mtu == 4096);
}

TEST_CASE("config: where the environment is the weakest, a file goes before it") {
    Loading loading({.env_prefix = "FULMAR_NODE_", .environment_is_weakest = true});
    REQUIRE(loading.loader.apply_toml("dir = \"/named\"", "node.toml").has_value());
    const char* environment[] = {
        "FULMAR_NODE_DIR=/from/env", "AERON_DIR=/aeron", "FULMAR_NODE_MTU_LENGTH=64", nullptr};
    REQUIRE(loading.loader.apply_environment(environment).has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK(loading.options.dir == "/named");
    CHECK(loading.options.mtu == 64);
}

TEST_CASE("config: our own variable goes before Aeron's, whichever comes first") {
    for (const auto& [first, second] : {std::pair{"FULMAR_DIR=/ours", "AERON_DIR=/aerons"},
             std::pair{"AERON_DIR=/aerons", "FULMAR_DIR=/ours"}}) {
        Loading loading;
        const char* environment[] = {first, second, nullptr};
        REQUIRE(loading.loader.apply_environment(environment).has_value());
        REQUIRE(loading.loader.finish().has_value());
        CHECK(loading.options.dir == "/ours");
        CHECK(loading.loader.origin("dir").where == "env FULMAR_DIR");
    }
}

TEST_CASE("config: a wrong value is refused by source, key, value and limit") {
    struct Row {
        const char* name;
        const char* value;
        const char* says;
    };
    for (const Row& row : {Row{"mtu-length", "1400", "64 to 65504, a multiple of 32"},
             Row{"mtu-length", "", "not a length"}, Row{"mtu-length", "32", "64 to 65504"},
             Row{"driver-timeout", "0", "1ms to 60s"}, Row{"driver-timeout", "ten", "not a duration"},
             Row{"group-tag", "6", "-5 to 5"}, Row{"group-tag", "many", "not a whole number"},
             Row{"idle", "lazy", "must be backoff, yield, spin, noop, sleep or wake"},
             Row{"strict", "maybe", "must be true or false"}}) {
        CAPTURE(std::string(row.name));
        Loading loading;
        REQUIRE(loading.loader.apply_option(row.name, row.value).has_value());
        const std::string says = error_text(loading.loader.finish());
        CAPTURE(says);
        CHECK(contains(says, row.says));
        CHECK(contains(says, std::string("--") + row.name + ": " + row.name + "='" + row.value + "'"));
    }
}

TEST_CASE("config: a wrong value is refused even where a stronger source overrides it") {
    Loading loading;
    REQUIRE(loading.loader.apply_option("mtu-length", "8192").has_value());
    REQUIRE(apply_env(loading.loader, "AERON_MTU_LENGTH=7").has_value());
    CHECK(contains(error_text(loading.loader.finish()), "env AERON_MTU_LENGTH: mtu-length='7'"));
}

TEST_CASE("config: values are taken as Aeron's launchers write them") {
    Loading loading;
    REQUIRE(apply_env(loading.loader, "AERON_DRIVER_TIMEOUT=5000").has_value());
    REQUIRE(loading.loader.apply_define("AERON_RECEIVER_GROUP_TAG=3").has_value());
    REQUIRE(loading.loader.apply_define("aeron.socket.so_rcvbuf=org.agrona.concurrent.NoOpIdleStrategy")
                .has_value());
    REQUIRE(loading.loader.apply_option("strict", "ON").has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK(loading.options.patience == seconds(5));
    CHECK(loading.options.tag == 3);
    CHECK(loading.options.idle == IdleStrategy::kNoOp);
    CHECK(loading.options.is_strict);
}

TEST_CASE("config: a value that need not be there can be taken away again") {
    Loading loading;
    REQUIRE(apply_env(loading.loader, "AERON_RECEIVER_GROUP_TAG=3").has_value());
    REQUIRE(loading.loader.apply_option("group-tag", "none").has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK_FALSE(loading.options.tag.has_value());
}

TEST_CASE("config: our own unknown keys are refused with the nearest known one") {
    Loading loading;
    CHECK(contains(
        error_text(loading.loader.apply_option("mtu-lenght", "1408")), "did you mean 'mtu-length'?"));
    CHECK(contains(error_text(loading.loader.apply_toml("\n\ndri = 1", "f.toml")), "f.toml:3"));
    CHECK(contains(error_text(loading.loader.apply_define("mtulength=1")), "'mtulength' is not a setting"));
    CHECK(contains(error_text(loading.loader.apply_define("aeron.mtu.length")), "-Dname=value"));
    CHECK(contains(error_text(apply_env(loading.loader, "FULMAR_PROT=/x")), "did you mean 'FULMAR_PORT'?"));
    Loading lenient({.environment_is_strict = false});
    CHECK(apply_env(lenient.loader, "FULMAR_PROT=/x").has_value());
    CHECK(lenient.loader.unused() == std::vector<std::string>{"FULMAR_PROT (env)"});
}

TEST_CASE("config: the variables that Kubernetes makes for a Service are no settings") {
    Loading loading;
    for (const char* link : {"FULMAR_PORT=tcp://10.96.0.7:9464", "FULMAR_PORT=udp://[fd00::7]:20000",
             "FULMAR_SERVICE_HOST=10.96.0.7", "FULMAR_SERVICE_PORT=9464",
             "FULMAR_SERVICE_PORT_LIVE_PAGE=9464", "FULMAR_PORT_9464_TCP=tcp://10.96.0.7:9464",
             "FULMAR_PORT_9464_TCP_PROTO=tcp", "FULMAR_PORT_9464_UDP_PORT=9464",
             "FULMAR_PORT_9464_SCTP_ADDR=10.96.0.7", "FULMAR_METRICS_PORT=tcp://10.96.0.7:9464",
             "FULMAR_0_PORT_80_TCP_ADDR=10.96.0.7", "AERON_SERVICE_HOST=10.96.0.7"}) {
        CAPTURE(link);
        CHECK(apply_env(loading.loader, link).has_value());
    }
    CHECK(loading.loader.origin("port").layer == SettingLayer::kDefault);
    CHECK(loading.loader.unused().empty());
    for (const char* mistake : {"FULMAR_PORT_9464=1", "FULMAR_PORT_X_TCP=1", "FULMAR_SERVICE_PORT=udp"}) {
        CAPTURE(mistake);
        CHECK_FALSE(apply_env(loading.loader, mistake).has_value());
    }
}

TEST_CASE("config: a late error names the variables whose values it quotes") {
    const char* environment[] = {
        "FULMAR_PORT=bogus", "AERON_DIR=/run/a", "FULMAR_NODE_ID=0", "OTHER=bogus", "FULMAR_", nullptr};
    CHECK(with_variables("port 'bogus' of 0", environment) == "port 'bogus' of 0 (see env FULMAR_PORT)");
    CHECK(with_variables("no /run/a/cnc.dat", environment) == "no /run/a/cnc.dat (see env AERON_DIR)");
    for (const char* line : {"env FULMAR_PORT: bogus", "no /run/ab", "port 'bogus-2'"}) {
        CHECK(with_variables(line, environment) == line);
    }
}

TEST_CASE("config: Aeron's names that a program does not use are kept and told once") {
    Loading loading;
    REQUIRE(apply_env(loading.loader, "AERON_DPDK_IP=10.0.0.1").has_value());
    REQUIRE(apply_env(loading.loader, "AERON_DPDK_IP=10.0.0.1").has_value());
    REQUIRE(loading.loader.apply_define("-Daeron.no.such.thing=1").has_value());
    for (const char* others : {"AERON_ARCHIVE_DIR=/x", "FULMAR_ARCHIVE_DIR=/x", "FULMAR_NODE_ID=1",
             "FULMAR_CLUSTER=prod", "FULMAR_JAR=fulmar.jar", "HOME=/root", "no-equals-sign"}) {
        REQUIRE(apply_env(loading.loader, others).has_value());
    }
    REQUIRE(loading.loader.apply_environment(nullptr).has_value());
    CHECK(loading.loader.unused() ==
          std::vector<std::string>{"AERON_DPDK_IP (env)", "aeron.no.such.thing (-Daeron.no.such.thing)"});
}

TEST_CASE("config: what belongs to the driver inside is handed on") {
    Loading loading({.env_prefix = "FULMAR_ARCHIVE_", .property_prefix = "aeron.archive."});
    REQUIRE(loading.loader.apply_define("-Daeron.timer.interval=1s").has_value());
    REQUIRE(loading.loader.apply_properties("aeron.archive.unheard.of=1\naeron.file.page.size=8k", "p")
                .has_value());
    CHECK(loading.loader.others() ==
          std::vector<std::string>{"aeron.timer.interval=1s", "aeron.file.page.size=8k"});
    CHECK(loading.loader.unused() == std::vector<std::string>{"aeron.archive.unheard.of (file p:1)"});
}

TEST_CASE("config: a properties file gives Aeron's names, comments, long lines and escapes") {
    Loading loading;
    REQUIRE(loading.loader
                .apply_properties(
                    "# comment\n! another\n\naeron.mtu.length=8k\r\naeron.driver.timeout : \\\n   7s\n"
                    "java.net.preferIPv4Stack=true\naeron.dir=/dev\\:shm\\\\\\u0041",
                    "low.properties")
                .has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK(loading.options.mtu == 8192);
    CHECK(loading.options.patience == seconds(7));
    CHECK(loading.options.dir == "/dev:shm\\A");
    CHECK(contains(loading.loader.origin("dir").where, "low.properties:8"));
    CHECK(contains(error_text(loading.loader.apply_properties("aeron.mtu.length", "p")), "p:1"));
    CHECK(contains(error_text(loading.loader.apply_properties("=x", "p")), "not name=value"));
}

TEST_CASE("config: files are read as editors save them") {
    const std::string text = "aeron.mtu.length=8k\naeron.dir=/a\n";
    for (const std::string& saved :
        {"\xEF\xBB\xBF" + text, as_utf16(text, false, true), as_utf16(text, true, true)}) {
        Loading properties;
        REQUIRE(properties.loader.apply_properties(saved, "p").has_value());
        REQUIRE(properties.loader.finish().has_value());
        CHECK(properties.options.mtu == 8192);
        CHECK(properties.options.dir == "/a");
    }
    Loading toml;
    REQUIRE(toml.loader.apply_toml(as_utf16("dir = \"/a\"\n", false, true), "f.toml").has_value());
    REQUIRE(toml.loader.finish().has_value());
    CHECK(toml.options.dir == "/a");
    CHECK(contains(error_text(toml.loader.apply_properties(std::string("\xFF\xFE") + "a", "p")),
        "is not valid UTF-16 text at byte 2"));
    CHECK(contains(
        error_text(toml.loader.apply_properties(as_utf16(text, false, false), "p")), "has zero bytes"));
    const std::string half("\xFF\xFE\x00\xD8", 4);
    CHECK(
        contains(error_text(toml.loader.apply_properties(half, "p")), "is not valid UTF-16 text at byte 2"));
}

TEST_CASE("config: a TOML file gives our names, tables, lists and maps") {
    Loading loading;
    REQUIRE(loading.loader
                .apply_toml("dir = \"/tmp/d\"\nport = [\"udp\", \"memif:server:/run/a\"]\nstrict = true\n"
                            "[aeron.mtu]\nlength = 8192\n[members]\n0 = \"a:1\"\n1 = \"b:1\"\n",
                    "f.toml")
                .has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK(loading.options.dir == "/tmp/d");
    CHECK(loading.options.ports == std::vector<std::string>{"udp", "memif:server:/run/a"});
    CHECK(loading.options.mtu == 8192);
    CHECK(loading.options.is_strict);
    CHECK(loading.options.members == std::vector<std::string>{"0=a:1", "1=b:1"});
    CHECK(contains(error_text(loading.loader.apply_toml("a = = 1", "bad.toml")), "bad.toml:1"));
    CHECK(contains(
        error_text(loading.loader.apply_toml("mtu = 1.5", "bad.toml")), "must be text, a whole number"));
    CHECK(contains(error_text(loading.loader.apply_toml("port = [[\"udp\"]]", "bad.toml")), "plain values"));
}

TEST_CASE("config: a section of a shared file is read alone") {
    Loading loading;
    REQUIRE(
        loading.loader.apply_toml("name = \"n\"\n[driver]\nmtu = \"8k\"\n[raft]\nx = 1\n", "n.toml", "driver")
            .has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK(loading.options.mtu == 8192);
    CHECK(loading.loader.apply_toml("name = \"n\"\n", "n.toml", "driver").has_value());
    CHECK(contains(
        error_text(loading.loader.apply_toml("driver = 1\n", "n.toml", "driver")), "must be a table"));
}

TEST_CASE("config: repeated values add up within one source and replace a weaker one") {
    Loading loading;
    REQUIRE(loading.loader.apply_toml("port = \"udp\"", "f").has_value());
    REQUIRE(loading.loader.apply_option("port", "null:").has_value());
    REQUIRE(loading.loader.apply_option("port", "ring:a").has_value());
    REQUIRE(apply_env(loading.loader, "FULMAR_PORT=udp").has_value());
    REQUIRE(loading.loader.finish().has_value());
    CHECK(loading.options.ports == std::vector<std::string>{"null:", "ring:a"});
}

TEST_CASE("config: the printed configuration names each value and its origin") {
    Loading loading;
    const char* environment[] = {"FULMAR_MTU_LENGTH=8k", "AERON_MTU_LENGTH=4k", nullptr};
    REQUIRE(loading.loader.apply_environment(environment).has_value());
    REQUIRE(loading.loader.finish().has_value());
    const auto lines = loading.loader.print_config();
    CHECK(lines.size() == loading.table.rows().size());
    const auto has = [&lines](const std::string& line) {
        return std::find(lines.begin(), lines.end(), line) != lines.end();
    };
    CHECK(has("dir = /default  (default)"));
    CHECK(has("mtu-length = 8k  (env FULMAR_MTU_LENGTH)"));
    CHECK(has("port = udp  (default)"));
    CHECK(has("group-tag = none  (default)"));
}

TEST_CASE("settings: a time without a unit is refused, unless the name is Aeron's") {
    const auto error_of = [](const char* define) {
        Duration linger;
        SettingTable table;
        table.add({"linger", "aeron.linger"}, linger, Time{{}, seconds(1)}, "A time.");
        SettingsLoader loader(table);
        REQUIRE(loader.apply_define(define));
        const Status stored = loader.finish();
        CHECK(linger == (stored ? microseconds(5) : Duration{}));
        return stored ? "" : stored.error().message;
    };
    CHECK(error_of("linger=5000")
              .starts_with("-Dlinger: linger='5000': a number without a unit counts nanoseconds"));
    CHECK(error_of("linger=5us").empty());
    CHECK(error_of("aeron.linger=5000").empty());
    const auto too_short = Time{milliseconds(1), seconds(1)}.parse("500");
    CHECK(too_short.error().message.find("counts nanoseconds") != std::string::npos);
}

TEST_CASE("settings: a line of a file that does not do what it seems to gets a warning") {
    const auto warning_of = [](const char* text, bool is_toml) {
        Loading loading;
        SettingsLoader& loader = loading.loader;
        REQUIRE((is_toml ? loader.apply_toml(text, "f") : loader.apply_properties(text, "f")));
        REQUIRE(loader.finish());
        return loader.warnings().empty() ? "" : loader.warnings().front();
    };
    CHECK(warning_of("\n", true).starts_with("file f is empty"));
    CHECK(warning_of("[membres]", true) == "file f:1: 'membres' is not a setting, did you mean 'members'?");
    CHECK(warning_of("dir = ['/a', '/b']", true).starts_with("file f:1: dir='/b': this replaces '/a'"));
    CHECK(warning_of("mtu-length = 8k", false).starts_with("file f:1: 'mtu-length' is ignored"));
    CHECK(warning_of("aeron.dir=/a # mine", false).starts_with("file f:1: the # is part of the value"));
    CHECK(warning_of("port = ['a', 'b']\n[members]\n[aeron]", true).empty());
    CHECK(warning_of("aeron.dir=/a#b\nlog4j.level=info", false).empty());
}

TEST_CASE("settings: an empty list leaves the default, and says so") {
    Loading loading;
    REQUIRE(loading.loader.apply_toml("port = []", "f"));
    REQUIRE(loading.loader.finish());
    CHECK(loading.options.ports == std::vector<std::string>{"udp"});
    CHECK(loading.loader.unused() ==
          std::vector<std::string>{"port=[] (file f:1): an empty list leaves the default, 'udp'"});
}

TEST_CASE("settings: a value without quotes is shown with them") {
    const auto said = [](std::string_view text) {
        return error_text(Loading().loader.apply_toml(text, "f"));
    };
    CHECK(said("strict = true\nmtu = 8k # large\n").ends_with("put the value in quotes: mtu = \"8k\""));
    CHECK(said("dir = /data").ends_with("dir = \"/data\""));
    CHECK_FALSE(contains(said("mtu = 64\nmtu = 96"), "quotes"));
}

TEST_CASE("settings: a key under the wrong table is told its place") {
    Loading at;
    at.table.add_switch({"inner.deep"}, at.options.is_strict, "A switch in a table.");
    const auto said = [&](std::string_view text) { return error_text(at.loader.apply_toml(text, "f")); };
    CHECK(said("deep = true").ends_with("'deep' belongs under [inner]"));
    CHECK(said("[members]\ndeep = true").ends_with("'deep' belongs under [inner]"));
    CHECK(contains(said("[inner]\nstrict = true"), "'strict' belongs at the top of the file"));
}

TEST_CASE("config: a TOML file is taken up to its limits, and strings and comments do not count") {
    const auto error_of = [](const std::string& text) {
        const auto keys = read_toml_keys(text, "f");
        return keys ? "" : keys.error().message;
    };
    const auto times = [](int count, const std::string& part) {
        std::string text;
        for (int each = 0; each < count; ++each) {
            text += part;
        }
        return text;
    };
    const std::string dots = times(40, "a.");
    const std::string deep = times(16, "'b'.") + "b = 1";
    for (const std::string& line :
        {"a = '" + dots + "\\'", R"(a = "\")" + dots + '"', "a = '''\n'" + dots + "'''''",
            R"(a = """\""")" + dots + R"("""")", "a = '' # it's " + dots, '"' + dots + R"(" = "")"}) {
        CAPTURE(line);
        CHECK(error_of(line + "\n" + deep.substr(4)).empty());
        CHECK(error_of(line + "\n" + deep).contains("more than 16 parts"));
    }
    CHECK(error_of("\n[" + dots + "a]").starts_with("file f:2: a key has more than 16 parts"));
    CHECK(error_of(times(1024, "a") + " = 1").empty());
    CHECK(error_of("[b]\n" + times(1023, "a") + " = 1").contains("more than 1024 bytes"));
    CHECK(error_of("a = [" + times(19'998, "1,") + "1]").empty());
    CHECK(error_of("a = [" + times(19'999, "1,") + "1]").contains("more than 20000 keys"));
    // The advice about quotes parses a bad line by itself, also one inside a string.
    CHECK(error_of("a = \"\"\"\n" + times(200'000, "a.") + "a = x\\q\n\"\"\"").starts_with("file f:2: "));
}
