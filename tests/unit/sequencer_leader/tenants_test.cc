// What a member and its leader take from a tenant, and what their refusals give away.
#include "cluster_member/tenants.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "layout/link_counters.h"
#include "sequencer/order/inbox_schema.h"
#include "tests/unit/sequencer_leader/leader_scene.h"

namespace fulmar::sequencer::test {
namespace {

class TenantScene : public LeaderScene {
  public:
    const LinkPeer acme{"acme.tenant.prod", LinkRole::kTenant};
    const TestWriter bank = open("bank", SourceKind::kGroup, "a");
    const TestWriter rival = open("rival.desk");

    SessionId connect_tenant() {
        const SessionId id = connect();
        sessions().find(id)->owner = acme.name;
        sessions().find(id)->is_tenant = true;
        return id;
    }
    /// Returns whether the leader has admitted the message.
    bool say_as_tenant(const Bytes& message) {
        const bool is_admitted = leader.admit(message, acme);
        if (is_admitted) {
            REQUIRE(say(message) == ControlledAction::kContinue);
        }
        run(milliseconds(2));
        return is_admitted;
    }
    /// Returns the refusal, or an empty text if the name is open.
    std::string try_open(SessionId session, std::string_view name, SourceKind kind = SourceKind::kGateway) {
        const Bytes opening = encode<Opened>([&](auto& opened) {
            opened.template set<"clusterSessionId">(session)
                .template set<"openId">(++open_id_)
                .template set<"kind">(kind);
            opened.template data<"name">(name);
            opened.template data<"replica">("");
        });
        if (sessions().find(session)->is_tenant) {
            say_as_tenant(opening);
        } else {
            REQUIRE(say(opening) == ControlledAction::kContinue);
            run(milliseconds(2));
        }
        return heard<OpenAnswer>(session) == 1 ? ""
                                               : std::string(last<OpenRefusal>(session).data<"reason">());
    }
    void halt_name(std::string_view name) {
        REQUIRE(leader.halt(name).has_value());
        run(milliseconds(2));
        REQUIRE(applied.find(name)->is_halted);
    }
    TestWriter open_own(std::string_view name) {
        const SessionId session = connect_tenant();
        REQUIRE(try_open(session, name) == "");
        return {session, applied.find(name)->id, applied.find(name)->epoch};
    }
    bool write_to(
        const TestWriter& writer, const std::vector<SourceId>& recipients, std::uint64_t cause = 0) {
        BatchBuilder builder(1000);
        for (const SourceId to : recipients) {
            REQUIRE(builder.add(bytes_of("order"), to, cause));
        }
        return say_as_tenant(batch_of(writer, 1, builder.count(), builder.messages(), cause));
    }
    template <class M>
    static Bytes about(SessionId session, SourceId source) {
        return encode<M>([&](auto& message) {
            message.template set<"clusterSessionId">(session).template set<"source">(source);
        });
    }

  private:
    std::uint64_t open_id_ = 1000;
};

bool tenant_reads(const std::string& text, std::string_view words) {
    return text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("sequencer_leader: a tenant opens only gateways, and only under its own names") {
    TenantScene scene;
    const SessionId session = scene.connect_tenant();
    const std::string refusal = scene.try_open(session, "rival.desk");
    CHECK(tenant_reads(refusal, "begins with 'acme.'"));
    for (const char* name : {"rival.unused", "acme", "acme-2.desk", "acmes.desk", "bank"}) {
        CHECK(scene.try_open(session, name) == refusal);
    }
    CHECK(tenant_reads(scene.try_open(session, "acme.app", SourceKind::kGroup), "may not run a replica"));
    CHECK(scene.applied.sources().size() == 2);
    CHECK(scene.try_open(session, "acme.desk") == "");
}

TEST_CASE("sequencer_leader: a tenant never gets a name that another driver has used") {
    TenantScene scene;
    const auto check_closed = [&scene](const std::string& name) {
        const std::string refusal = scene.try_open(scene.connect_tenant(), name);
        CHECK(tenant_reads(refusal, "another driver has used the name"));
        CHECK_FALSE(tenant_reads(refusal, "halt"));
        CHECK_FALSE(scene.say_as_tenant(
            TenantScene::about<WantInbox>(scene.connect_tenant(), scene.applied.find(name)->id)));
    };
    scene.open("acme.old");
    check_closed("acme.old");
    scene.halt_name("acme.old");
    check_closed("acme.old");

    scene.open_own("acme.desk");
    CHECK(tenant_reads(scene.try_open(scene.connect(), "acme.desk"), "belongs to a tenant"));
    scene.halt_name("acme.desk");
    CHECK(scene.try_open(scene.connect_tenant(), "acme.desk").contains("halted"));
    REQUIRE(scene.leader.end_halt(*scene.applied.find("acme.desk")));
    scene.run(milliseconds(2));
    scene.open_own("acme.desk");
    scene.halt_name("acme.desk");
    CHECK(scene.try_open(scene.connect(), "acme.desk") == "");
    scene.halt_name("acme.desk");
    check_closed("acme.desk");
}

TEST_CASE("sequencer_leader: a tenant is told the only application, and never a list of them") {
    TenantScene scene;
    CHECK(
        scene.last<Recipient>(scene.open_own("acme.desk").session).get<"application">() == scene.bank.source);
    scene.open("audit", SourceKind::kGroup, "a");
    const std::string refusal = scene.try_open(scene.connect_tenant(), "acme.other");
    CHECK(tenant_reads(refusal, "several applications"));
    CHECK_FALSE(tenant_reads(refusal, "audit"));
}

TEST_CASE("sequencer_leader: all messages of a tenant's batch are requests to one application") {
    TenantScene scene;
    const SourceId bank = scene.bank.source;
    const SourceId rival = scene.rival.source;
    const std::vector<std::vector<SourceId>> wrong{
        {kEverybody}, {rival}, {bank, rival}, {bank, bank, kEverybody}};
    for (const std::vector<SourceId>& recipients : wrong) {
        const TestWriter writer = scene.open_own("acme.desk");
        CHECK_FALSE(scene.write_to(writer, recipients));
        CHECK(tenant_reads(scene.end_of(writer.session), "only requests to its application"));
    }
    CHECK_FALSE(scene.write_to(scene.open_own("acme.desk"), {bank}, 1));

    const TestWriter writer = scene.open_own("acme.desk");
    scene.report(scene.bank, scene.applied.index());
    scene.run(milliseconds(20));
    CHECK(scene.write_to(writer, {bank, bank}));
    CHECK(scene.texts() == std::vector<std::string>(2, "acme.desk: order"));
}

TEST_CASE("sequencer_leader: a tenant learns nothing of another's source, and cannot use another's session") {
    TenantScene scene;
    const TestWriter own = scene.open_own("acme.desk");
    CHECK(scene.leader.admit(TenantScene::about<WantInbox>(own.session, own.source), scene.acme));
    CHECK_FALSE(scene.say_as_tenant(TenantScene::about<Report>(own.session, own.source)));
    CHECK_FALSE(scene.write_to(scene.rival, {scene.bank.source}));
    CHECK(scene.is_open(scene.rival.session));

    for (const SourceId source : {scene.rival.source, scene.bank.source, SourceId{999}}) {
        const SessionId asker = scene.connect_tenant();
        CHECK_FALSE(scene.say_as_tenant(TenantScene::about<WantInbox>(asker, source)));
        CHECK(scene.end_of(asker) == cluster::explain_tenant_names(scene.acme.name));
        const SessionId writer = scene.connect_tenant();
        CHECK_FALSE(scene.write_to({writer, source, 7}, {scene.bank.source}));
        CHECK(scene.end_of(writer) == cluster::explain_tenant_names(scene.acme.name));
        CHECK(scene.heard<Progress>(writer) == 0);
    }
}

TEST_CASE("sequencer_leader: a tenant that has used all its names can open those again") {
    TenantScene scene;
    const SessionId session = scene.connect_tenant();
    for (std::size_t number = 0; number < cluster::kTenantNamesMax; ++number) {
        REQUIRE(scene.try_open(session, "acme." + std::to_string(number)) == "");
    }
    const SessionId late = scene.connect_tenant();
    const std::string refusal = scene.try_open(late, "acme.more");
    CHECK(tenant_reads(refusal, "256 names, which is a tenant's limit"));
    CHECK(tenant_reads(refusal, "add another tenant"));
    CHECK(scene.try_open(late, "acme.7") == "");
}

TEST_CASE("sequencer_leader: a session ends when its driver becomes a tenant") {
    TenantScene scene;
    const TestWriter writer = scene.open_own("acme.desk");
    scene.sessions().find(writer.session)->is_tenant = false;
    CHECK_FALSE(scene.write_to(writer, {scene.bank.source}));
    CHECK(tenant_reads(scene.end_of(writer.session), "has changed"));
}

TEST_CASE("sequencer_leader: the log tells each leader which sessions are tenants'") {
    MemberOptions options;
    options.link_mode = layout::LinkMode::kRequire;
    const auto way_of = [&options](const LinkPeer& peer, const std::string& parameters) {
        const auto logged = cluster::logged_channel("aeron:udp?endpoint=a:1" + parameters, &peer);
        REQUIRE(logged);
        return cluster::session_way(options, *logged);
    };
    const auto tenants = way_of({"a.tenant.x", LinkRole::kTenant}, "|control=b:2|term-length=1g|peer=reader");
    CHECK(tenants.is_tenant);
    CHECK(tenants.channel == "aeron:udp?endpoint=a:1|term-length=1048576|peer=a.tenant.x");
    CHECK_FALSE(way_of({"a.gateway.x", LinkRole::kGateway}, "|peer-role=tenant").is_tenant);
}

TEST_CASE(
    "sequencer_leader: the log tells each leader which sessions an outside authenticator has accepted") {
    const std::string asked = "aeron:udp?endpoint=a:1";
    const auto way = cluster::session_way({}, cluster::logged_channel(asked, nullptr, true).value());
    CHECK(way.is_outside);
    CHECK(way.channel == asked);
    CHECK(cluster::logged_channel(asked + "|outside-login=true", nullptr) == asked);
}

TEST_CASE("sequencer_leader: an inbox has short frames, unless its gateway has named a length") {
    MemberOptions options;
    options.answer_mtu = 1408;
    const std::string inbox = "aeron:udp?endpoint=a:1|alias=fulmar-mostly-idle";
    CHECK(cluster::session_way(options, inbox).channel == inbox + "|mtu=1408");
    CHECK(cluster::session_way(options, inbox + "|mtu=8k").channel == inbox + "|mtu=8k");
    CHECK(cluster::session_way(options, "aeron:udp?endpoint=a:1").channel == "aeron:udp?endpoint=a:1");
}

TEST_CASE("sequencer_leader: a tenant's session needs required links and room") {
    MemberOptions options;
    const auto refusal = [&options](std::size_t sessions) {
        return cluster::check_tenant_session(options, "a.tenant.x", sessions);
    };
    options.link_mode = layout::LinkMode::kSend;
    CHECK(tenant_reads(refusal(0), "require"));
    options.link_mode = layout::LinkMode::kRequire;
    CHECK(refusal(cluster::kTenantSessionsMax - 1) == "");
    CHECK(tenant_reads(refusal(cluster::kTenantSessionsMax), "128 sessions"));
}

}  // namespace fulmar::sequencer::test
