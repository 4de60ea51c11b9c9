#include "health/link_facts.h"

#include <doctest/doctest.h>

#include "health/member_health.h"
#include "health/verdict.h"
#include "observe/counters.h"

namespace fulmar::health {
namespace {

namespace link_type = layout::counter_type;
constexpr std::int64_t kLinksNow_s = 1'800'000'000;
constexpr std::int64_t kLinksNow_ms = kLinksNow_s * 1000;

Troubles link_troubles_in(
    std::initializer_list<observe::CounterView> counters, std::string_view member = "1") {
    LinkFacts facts;
    for (const observe::CounterView& counter : counters) {
        facts.read(counter, kLinksNow_ms);
    }
    return troubles_of(facts, kLinksNow_ms, member);
}

std::string link_line(std::initializer_list<observe::CounterView> counters, std::string_view member = "1") {
    return line_of(verdict_of(link_troubles_in(counters, member)), {});
}

TEST_CASE("links: a certificate is a trouble from 30 days before its end") {
    const auto line = [](std::int64_t left) {
        return link_line({{.type_id = link_type::kLinkCertificateExpiry, .value = kLinksNow_s + left}});
    };
    constexpr std::int64_t kMonth = std::int64_t{30} * 86'400;
    CHECK(line(kMonth + 1) == "No problems");
    CHECK(line(kMonth).starts_with(
        "At risk: the certificate of member 1 or of its authority expires in 30 days"));
    CHECK(line(1).find("expires in less than a day") != std::string::npos);
    CHECK(line(0).find("has expired") != std::string::npos);
}

TEST_CASE("links: a short certificate is a trouble only in the last fifth of its life") {
    constexpr std::int64_t kWeek = std::int64_t{7} * 86'400;
    for (const auto& types : {std::pair{link_type::kLinkCertificateExpiry, link_type::kLinkCertificateDue},
             std::pair{link_type::kLinkPeerCertificateExpiry, link_type::kLinkPeerCertificateDue}}) {
        const auto line = [&types](std::int64_t life, std::int64_t left) {
            const std::int64_t end = kLinksNow_s + left;
            return link_line({{.type_id = types.first, .value = end, .label = "links: teller"},
                {.type_id = types.second, .value = layout::renewal_due_at(end - life, end)}});
        };
        CHECK(line(kWeek, kWeek) == "No problems");
        CHECK(line(kWeek, kWeek / 5 + 1) == "No problems");
        CHECK(line(kWeek, kWeek / 5).find("expires in 1 day") != std::string::npos);
        CHECK(line(52 * kWeek, layout::kExpiryWarnedMax_s + 1) == "No problems");
        CHECK(line(52 * kWeek, layout::kExpiryWarnedMax_s).find("expires in 30 days") != std::string::npos);
    }
}

TEST_CASE("links: the advice for the next round follows the plain packets") {
    const auto line = [](layout::LinkMode mode, std::int64_t ago_ms) {
        return link_line(
            {{.type_id = link_type::kLinkMode, .value = static_cast<int>(mode), .label = "links: a member x"},
                {.type_id = link_type::kLinkLastPlainPacket, .value = kLinksNow_ms - ago_ms}});
    };
    CHECK(line(layout::LinkMode::kAccept, 0).ends_with("restart each with `secure` at send"));
    CHECK(
        line(layout::LinkMode::kSend, 4'999).find("still flow: before the last round") != std::string::npos);
    CHECK(line(layout::LinkMode::kSend, 5'000).ends_with("restart each with `secure` at require"));
    CHECK(line(layout::LinkMode::kRequire, 0) == "No problems");
}

TEST_CASE("links: a stranger's refusal is a notice, also for an older tool, and stays text") {
    observe::CounterView refusal{.type_id = link_type::kLinkLastRefusal,
        .value = kLinksNow_ms,
        .label = "links: refused <cluster suspend> [[{it}]] \x1b[2J"};
    Troubles found = link_troubles_in({refusal});
    REQUIRE(found.size() == 1);
    CHECK(words_for(found[0]).text.ends_with("refused <cluster suspend> [[{it}]] \\x1b[2J"));
    CHECK(words_for(found[0]).commands.empty());
    CHECK_FALSE(verdict_of(found).cause);
    found[0].kind = Kind::kOther;
    CHECK_FALSE(verdict_of(found).cause);
    refusal.value -= 60'000;
    CHECK(link_troubles_in({refusal}).empty());
}

TEST_CASE("links: a refused address endangers a gateway, but not a member") {
    const std::string address = "10.0.0.1:9000";
    const observe::CounterView refused{.type_id = link_type::kLinkRefusedAddress,
        .value = 1,
        .key = std::as_bytes(std::span(address)),
        .label = "links: why"};
    CHECK(link_line({refused}, "") == "At risk: there is no link with 10.0.0.1:9000: why");
    CHECK(link_line({refused}) == "No problems");
}

TEST_CASE("links: a refusal is the cause of what it brings about") {
    using cluster::Standing;
    cluster::MemberHealth of{.id = 0,
        .standing = Standing::kVoter,
        .has_leader = true,
        .peers = {{1, Standing::kVoter}, {2, Standing::kUnreachable}},
        .voters = 3,
        .failures_bearable = 0};
    of.refusals[2] = {.line = "why"};
    Verdict verdict = verdict_of(troubles_of(of));
    CHECK(line_of(verdict, {}) == "At risk: member 0 has no link with member 2: why");
    CHECK(verdict.others.empty());

    of.peers[0].standing = Standing::kUnreachable;
    of.has_leader = false;
    of.failures_bearable = -1;
    verdict = verdict_of(troubles_of(of));
    CHECK(line_of(verdict, {}) ==
          "Stopped: member 0 has no link with member 2, and too few members are left to go on: why");
    CHECK(verdict.others.empty());
}

}  // namespace
}  // namespace fulmar::health
