#include "apps/watch/service/service_view.h"

#include <functional>
#include <nlohmann/json.hpp>

#include <doctest/doctest.h>

#include "apps/watch/service/service_json.h"
#include "apps/watch/status_pages.h"
#include "cluster/history_entries.h"
#include "cluster/view_schema.h"
#include "cluster/zones_schema.h"
#include "fulmar/sbe/encoder.h"
#include "health/trouble_list.h"

namespace fulmar::watch {
namespace {

using health::Kind;
using nlohmann::ordered_json;
using operator_client::AnswerBytes;

template <class M>
AnswerBytes made_answer(const std::function<void(sbe::Encoder<M>&)>& fill = {}) {
    AnswerBytes bytes(std::size_t{64} * 1024);
    sbe::Encoder<M> answer(bytes);
    if (fill) {
        fill(answer);
    }
    bytes.resize(answer.finish().value().size());
    return bytes;
}

/// Member 2 of three. The service has the application `bank`, the gateway `desk` and the backup `vault`.
struct MadeUpMember : StatusSource {
    static constexpr std::int32_t kOwn = 2;

    std::int32_t leader = 1;
    std::int64_t term = 5;
    cluster::ProtocolVersion protocol = cluster::kOwnProtocol;
    bool does_leader_answer = true;
    health::Troubles troubles;
    std::optional<health::Cause> cause;
    bool is_bank_gone = false;
    std::string gateway = "desk";
    std::uint16_t gone_gateways = 0;
    std::uint64_t index = 1000;
    std::int64_t clock_ns = 0;
    std::function<void(StatusTopic)> on_question;

    int pauses = 0;
    RateMeter rate{[this](Duration length) {
        ++pauses;
        pass(length);
        return true;
    }};

    virtual ~MadeUpMember() = default;

    /// The order grows by 1,000 messages a second.
    void pass(Duration time) {
        clock_ns += time.ns;
        index += static_cast<std::uint64_t>(time.ns / 1'000'000);
    }

    ServiceView view() {
        const LocalMember local{kOwn, "/nowhere/member2"};
        return view_service(*this, rate, &local).value();
    }
    ordered_json json() { return service_json(view()); }

    CallResult<AnswerBytes> ask(const sequencer::StatusQuestion& question) override {
        if (on_question) {
            on_question(question.topic);
        }
        const bool relays = question.is_for_leader && protocol != cluster::ProtocolVersion::kNone;
        if (relays && !does_leader_answer) {
            return made_answer<cluster::OperatorAnswer>(
                [](auto& answer) { answer.template set<"isTransient">(1); });
        }
        const std::int32_t id = relays ? leader : kOwn;
        switch (question.topic) {
            case StatusTopic::kMember: return status_of(id);
            case StatusTopic::kSources: return sources_of(id);
            case StatusTopic::kMembers: return members();
            case StatusTopic::kZones: return zones();
            case StatusTopic::kLatency: return latency();
            default: return made_answer<sequencer::StandbysAnswer>();
        }
    }

    [[nodiscard]] AnswerBytes status_of(std::int32_t id) const {
        return made_answer<cluster::StatusAnswer>([&](sbe::Encoder<cluster::StatusAnswer>& answer) {
            answer.set<"memberId">(id).set<"leaderId">(leader).set<"term">(term);
            answer.set<"isServing">(id == leader ? 1 : 0).set<"failuresBearable">(1);
            auto list = answer.group<"members">();
            for (const std::int32_t each : {0, 1, 2}) {
                auto entry = list.add();
                entry.set<"id">(each).set<"protocol">(static_cast<std::uint16_t>(protocol));
                entry.data<"ingress">("host" + std::to_string(each) + ":20000");
            }
            const std::vector<cluster::BackupClaim> claims{{.name = "vault"}};
            answer.data<"backups">(cluster::encode_backup_claims(claims));
            AnswerBytes told = health::encode_troubles(troubles, 4096);
            const AnswerBytes own = cause ? health::encode_cause(*cause) : AnswerBytes();
            told.insert(told.end(), own.begin(), own.end());
            answer.data<"troubles">(told);
        });
    }

    [[nodiscard]] AnswerBytes sources_of(std::int32_t id) const {
        using sequencer::ApplicationState;
        return made_answer<sequencer::SequencerAnswer>([&](sbe::Encoder<sequencer::SequencerAnswer>& answer) {
            answer.set<"memberId">(id).set<"leaderId">(leader).set<"isServing">(id == leader ? 1 : 0);
            answer.set<"index">(index).set<"clock">(clock_ns).set<"inputs">(sequencer::InputVerdict::kTaken);
            auto sources = answer.group<"sources">();
            auto bank = sources.add();
            bank.set<"id">(1).set<"kind">(sequencer::SourceKind::kGroup).set<"sequence">(7);
            bank.set<"isGone">(is_bank_gone ? 1 : 0).set<"live">(is_bank_gone ? 0U : 1U);
            bank.set<"state">(static_cast<std::uint8_t>(
                is_bank_gone ? ApplicationState::kAway : ApplicationState::kRunning));
            auto replicas = bank.group<"replicas">();
            auto east = replicas.add();
            east.set<"applied">(index - 3).set<"version">(4).set<"isEager">(1);
            east.data<"name">("east");
            bank.data<"name">("bank");
            // The higher a gateway's id, the earlier it wrote.
            for (std::uint16_t gone = 0; gone <= gone_gateways; ++gone) {
                auto entry = sources.add();
                entry.set<"id">(static_cast<std::uint16_t>(gone + 2))
                    .set<"kind">(sequencer::SourceKind::kGateway);
                entry.set<"isGone">(gone > 0 ? 1 : 0).set<"sequence">(9).set<"recipient">(1);
                entry.set<"index">(gone > 0 ? std::uint64_t{900} - gone : 1);
                entry.data<"name">(gone > 0 ? "gone" + std::to_string(gone) : gateway);
            }
        });
    }

    static AnswerBytes members() {
        return made_answer<cluster::MembersAnswer>([](sbe::Encoder<cluster::MembersAnswer>& answer) {
            auto list = answer.group<"members">();
            for (const std::int32_t id : {0, 1}) {
                auto entry = list.add();
                entry.set<"id">(id).set<"certificateExpiry">(1'900'000'000);
                entry.data<"address">("peer:20001")
                    .data<"zone">("north")
                    .data<"ports">("udp,pci:0000:3b:00.0");
                entry.data<"release">("0.5.0").data<"certificateName">("m" + std::to_string(id));
            }
            answer.data<"clusterName">("prod");
        });
    }

    static AnswerBytes zones() {
        return made_answer<cluster::ZonesAnswer>([](sbe::Encoder<cluster::ZonesAnswer>& answer) {
            auto list = answer.group<"zones">();
            list.add().data<"name">("north");
        });
    }

    static AnswerBytes latency() {
        return made_answer<sequencer::LatencyAnswer>([](sbe::Encoder<sequencer::LatencyAnswer>& answer) {
            answer.set<"window">(10);
            auto applications = answer.group<"applications">();
            auto bank = applications.add();
            bank.set<"unanswered">(2).set<"held">(3);
            auto parts = bank.group<"parts">();
            for (const int part : {static_cast<int>(sequencer::LatencyPart::kHandling), 200}) {
                auto entry = parts.add();
                entry.set<"part">(static_cast<std::uint8_t>(part)).set<"samples">(8);
                entry.set<"p50">(50).set<"p90">(90).set<"p99">(99).set<"p999">(999);
            }
            bank.data<"name">("bank");
        });
    }
};

/// Compares the texts, so that a failure shows both.
void check_json(const ordered_json& found, const char* expected) {
    CHECK(found.dump() == ordered_json::parse(expected).dump());
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: a follower shows its leader's view") {
    ordered_json all = json();
    check_json(all["view"], R"({"of": 1, "asked": 2, "is_leaders": true, "age_s": 0.0, "note": null})");
    check_json(all["verdict"]["state"], R"("ok")");
    check_json(all["cluster"]["name"], R"("prod")");
    check_json(all["cluster"]["inputs"], R"("taken")");
    check_json(all["members"][0]["member_address"], R"("peer:20001")");
    check_json(all["members"][0]["ports"], R"(["udp", "pci:0000:3b:00.0"])");
    check_json(all["members"][2]["zone"], "null");
    check_json(all["applications"][0]["replicas"],
        R"([{"name": "east", "role": "writer", "state": "live", "version": 4, "messages_behind": 3, "eager": true}])");
    check_json(all["applications"][0]["latency"],
        R"({"window_ns": 10, "unanswered": 2, "held_ns": 3, "total": null, "request_commit": null,
            "handling": {"samples": 8, "p50_ns": 50, "p90_ns": 90, "p99_ns": 99, "p999_ns": 999}, "answer_commit": null})");
    check_json(all["gateways"], R"([{"name": "desk", "state": "open", "inputs": "taken", "recipient": "bank",
        "messages": 9, "last_index": 1, "problem": null}])");
    check_json(all["certificates"][1],
        R"({"member": 1, "name": "m1", "expires_at_s": 1900000000, "problem": null})");
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: only the leader's view has advice about an application") {
    is_bank_gone = true;
    ordered_json leaders = json()["verdict"]["cause"];
    check_json(leaders["name"], R"("away")");
    CHECK(leaders["text"].get<std::string>().find("--dir /nowhere/member2") != std::string::npos);

    std::string note;
    SUBCASE("the leader does not answer") {
        does_leader_answer = false;
        note = "member 1 leads, but does not answer, so this is only what member 2 knows itself";
    }
    SUBCASE("there is no leader") {
        leader = -1;
        note = "member 2 reaches no leader, so this is only what it knows itself";
    }
    const ServiceView own = view();
    CHECK_FALSE(own.is_leaders);
    CHECK(own.note == note);
    CHECK_FALSE(own.verdict.cause.has_value());
    CHECK(own.latencies.empty());
}

TEST_CASE_FIXTURE(MadeUpMember,
    "service view: a follower without a link to its leader tells of a stop without its own advice") {
    protocol = cluster::ProtocolVersion::kNone;
    is_bank_gone = true;
    cause = health::Cause{{Kind::kAway, "bank"}, true};
    ordered_json all = json();
    check_json(all["view"]["of"], "2");
    check_json(all["verdict"]["state"], R"("stopped")");
    CHECK(all["verdict"].dump().find("halt") == std::string::npos);
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: the answers of two leaders are not mixed") {
    on_question = [this](StatusTopic topic) {
        if (topic == StatusTopic::kZones && leader == 1) {
            leader = 0;
            ++term;
        }
    };
    const ServiceView seen = view();
    CHECK(seen.is_leaders);
    CHECK(seen.member.value()->get<"memberId">() == 0);
    CHECK(seen.order.value().member == 0);
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: a rate needs a pause only without an earlier look") {
    check_json(json()["cluster"]["messages_per_s"], "1000");
    CHECK(pauses == 1);
    pass(seconds(1));
    index += 500;
    check_json(json()["cluster"]["messages_per_s"], "1500");
    CHECK(pauses == 1);
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: of the gone gateways it keeps those that wrote last") {
    gone_gateways = kGoneGatewaysShown + 20;
    ordered_json gateways = json()["gateways"];
    REQUIRE(std::ssize(gateways) == kGoneGatewaysShown + 1);
    check_json(gateways.front()["name"], R"("desk")");
    CHECK(gateways.back()["name"].get<std::string>() == "gone" + std::to_string(kGoneGatewaysShown));
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: a gateway's name is printable, and need not be UTF-8") {
    gateway = "a\x1b[2J\xff";
    troubles = {{Kind::kNoFeed, gateway}};
    ordered_json row = ordered_json::parse(json_page(json()).text)["gateways"][0];
    check_json(row["name"], R"("a\\x1b[2J\ufffd")");
    check_json(row["problem"], R"({"number": 0, "is_consequence": false})");
}

TEST_CASE_FIXTURE(MadeUpMember, "service view: each row points to its trouble in the verdict") {
    ServiceView seen = view();
    seen.verdict = {health::Cause{{Kind::kThrows, "bank"}, true},
        {{Kind::kUnreachable, "0"}, health::Trouble{Kind::kClaimHigh, "vault"}.when("backup", true),
            {Kind::kCertificateExpiring, "1"}, health::Trouble{Kind::kAddressConflict}.with("at", 2),
            health::Trouble{Kind::kPeerCertificateExpiring, "1"}.with("name", "till")},
        {{{Kind::kAway, "bank"}, 0}, {{Kind::kInputsRefused}, 0}, {{Kind::kZoneBehind, "north"}, 1}}};
    ordered_json all = service_json(seen);
    check_json(all["applications"][0]["problem"], R"({"number": 0, "is_consequence": false})");
    check_json(all["cluster"]["problem"], R"({"number": 0, "is_consequence": true})");
    check_json(all["zones"][0]["problem"], R"({"number": 1, "is_consequence": true})");
    check_json(all["members"][0]["problem"]["number"], "1");
    check_json(all["members"][1]["problem"], "null");
    check_json(all["members"][2]["problem"]["number"], "4");
    check_json(all["backups"][0]["problem"]["number"], "2");
    check_json(all["certificates"][0]["problem"], "null");
    check_json(all["certificates"][1]["problem"]["number"], "3");
    check_json(all["certificates"][2],
        R"({"member": null, "name": "till", "expires_at_s": null, "problem": {"number": 5, "is_consequence": false}})");
    check_json(all["gateways"][0]["problem"], "null");
}

}  // namespace
TEST_CASE("service view: two leaders are a trouble if they take messages in different histories") {
    const auto leading = [](std::uint64_t history, bool is_suspended = false) {
        return MemberStatus::read(
            made_answer<cluster::StatusAnswer>([&](sbe::Encoder<cluster::StatusAnswer>& answer) {
                answer.set<"isServing">(1).set<"historyHigh">(history).set<"historyLow">(history);
                answer.set<"isSuspended">(is_suspended ? 1 : 0);
            }))
            .value();
    };
    const auto found = two_leaders_among({{0, leading(9)}, {3, leading(7)}});
    REQUIRE(found);
    CHECK(words_for(*found).text.starts_with("members 0 and 3 lead different histories"));
    // A deposed leader may not know of its successor yet.
    CHECK_FALSE(two_leaders_among({{0, leading(9)}, {3, leading(9)}}));
    CHECK_FALSE(two_leaders_among({{0, leading(9, true)}, {3, leading(7)}}));
}

}  // namespace fulmar::watch
