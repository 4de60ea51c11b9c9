#include <string>

#include "apps/fulmar-node/settings.h"
#include "tests/unit/settings/every_row.h"

using namespace fulmar;
using drivers::NodeOptions;

namespace {

constexpr const char* kFile =
    "id = 1\ndir = \"/data/node1\"\ndriver-dir = \"/dev/shm/node1\"\n"
    "[members]\n1 = \"b:20000\"\n0 = \"a:20000\"\n[ingress]\n0 = \"public:30000\"\n";

struct LoadedNode {
    NodeOptions options;
    config::SettingTable table = noded::setting_table(options);
    config::SettingsLoader loader{table, noded::setting_scope()};

    [[nodiscard]] Status load() {
        FULMAR_TRY_VOID(loader.finish());
        return noded::complete(loader, options);
    }
};

/// The error of a member whose file begins with `keys`, or else its warnings, one to a line.
std::string said_about(const std::string& keys) {
    LoadedNode node;
    REQUIRE(node.loader.apply_toml("dir = '/d'\n" + keys + "\n[members]\n0 = 'a:20000'", "f").has_value());
    if (const Status loaded = node.load(); !loaded) {
        return "error: " + loaded.error().message;
    }
    std::string lines;
    for (const std::string& warning : noded::warnings(node.loader, node.options)) {
        lines += warning + "\n";
    }
    return lines;
}

}  // namespace

TEST_CASE("node settings: each changes what the member is started from") {
    NodeOptions one_member;
    one_member.member.members.push_back({0, "here:1", "here:2", "here:3", "here:4"});
    test::check_every_row(one_member, noded::setting_table);
}

TEST_CASE("node settings: a list of members in one value is refused") {
    LoadedNode node;
    const Status applied = node.loader.apply_toml("[members]\n0 = 'a:20000,1=b:20000'", "f");
    const Status loaded = applied ? node.load() : applied;
    REQUIRE_FALSE(loaded.has_value());
    CHECK(loaded.error().message.find("more than one address") != std::string::npos);
}

TEST_CASE("node settings: a file names the members and where clients reach them") {
    LoadedNode node;
    REQUIRE(node.loader.apply_toml(kFile, "node1.toml").has_value());
    REQUIRE(node.load().has_value());
    const auto& members = node.options.member.members;
    REQUIRE(members.size() == 2);
    CHECK(members[0] == cluster::MemberAddress{0, "public:30000", "a:20001", "a:20002", "a:20003"});
    CHECK(members[1] == cluster::MemberAddress{1, "b:20000", "b:20001", "b:20002", "b:20003"});
}

TEST_CASE("node settings: the environment stands below the file") {
    LoadedNode node;
    const char* environment[] = {"FULMAR_NODE_DIR=/env", "FULMAR_NODE_DRIVER_DIR=/env", "AERON_DIR=/env",
        "FULMAR_NODE_MAX_SESSIONS=7", "FULMAR_NODE_NO_SUCH=1", "AERON_CLUSTER_NO_SUCH=1", nullptr};
    REQUIRE(node.loader.apply_environment(environment).has_value());
    REQUIRE(node.loader.apply_toml(kFile, "node1.toml").has_value());
    REQUIRE(node.load().has_value());
    CHECK(node.options.dir == "/data/node1");
    CHECK(node.options.driver.dir == "/dev/shm/node1");
    CHECK(node.options.member.sessions_max == 7);
    CHECK(node.loader.unused() ==
          std::vector<std::string>{"FULMAR_NODE_NO_SUCH (env)", "AERON_CLUSTER_NO_SUCH (env)"});
}

TEST_CASE("node settings: the environment names keys of tables with underscores, or with dots") {
    for (const char* enabled : {"FULMAR_NODE_SEQUENCER_ENABLED=true", "FULMAR_NODE_SEQUENCER.ENABLED=true"}) {
        LoadedNode node;
        const char* environment[] = {enabled, "FULMAR_NODE_DIR=/d", "FULMAR_NODE_MEMBERS_0=a:20000",
            "FULMAR_NODE_MEMBERS_1=b:20000", "FULMAR_NODE_INGRESS_1=public:30000", nullptr};
        REQUIRE(node.loader.apply_environment(environment).has_value());
        REQUIRE(node.load().has_value());
        CHECK(node.loader.unused().empty());
        CHECK(node.options.is_sequencer);
        REQUIRE(node.options.member.members.size() == 2);
        CHECK(node.options.member.members[0].feed == "a:20004");
        CHECK(node.options.member.members[1].feed == "public:30004");
    }
}

TEST_CASE("node settings: a doubtful file is taken, with a warning") {
    CHECK(said_about("id = 0").empty());
    CHECK(said_about("").starts_with("id is missing"));
    CHECK(
        said_about("id = 0\n[sequencer]").starts_with("file f:3: [sequencer] does nothing without enabled"));
    CHECK(
        said_about("id = 0\n[sequencer]\nlog-max = '1g'").starts_with("file f:4: [sequencer] does nothing"));
    CHECK(said_about("id = 0\n[sequencer]\nenabled = false").empty());
    CHECK(said_about("id = 0\nkey-file = '$HOME/key'")
              .starts_with("file f:3: key-file='$HOME/key': variables are not"));
}

TEST_CASE("node settings: an empty path of a secret, and a value without a clear unit, are refused") {
    for (const std::string key : {"key-file", "credentials-file", "secure-dir"}) {
        const std::string said = said_about(key + " = ''");
        CHECK(said.starts_with("error: file f:2: " + key + "='': an empty path would mean"));
        CHECK(said.ends_with(R"(see "Empty paths are refused" in CHANGELOG.md)"));
    }
    for (const char* line : {"election-timeout = 1000", "session-timeout = 10000000000",
             "snapshot-interval = 60", "backup-log-max = 16", "sequencer.log-max = 16",
             "sequencer.retention = '6m'", "sequencer.recovery-time = 10"}) {
        CHECK_MESSAGE(said_about(line).ends_with(R"(see "Settings need their units" in CHANGELOG.md)"), line);
    }
    for (const char* line : {"snapshot-interval = '60b'", "snapshot-interval = 4096", "snapshot-interval = 0",
             "sequencer.retention = '6min'", "sequencer.queue-time = 0"}) {
        CHECK_MESSAGE(!said_about(line).starts_with("error"), line);
    }
}

TEST_CASE("node settings: a value that cannot work is refused before anything is stored") {
    CHECK(said_about("log-mtu = 1500") ==
          "error: file f:2: log-mtu='1500': must be 1k to 65504, a multiple of 32");
    CHECK(said_about("log-term-length = '4k'")
              .starts_with("error: file f:2: log-term-length='4k': must be 64k"));
}
