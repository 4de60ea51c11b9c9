// The file `roles`, and the names and patterns in it and in `peer=`.
#include "secure/roles.h"

#include <doctest/doctest.h>

#include "port/peer_rule.h"

namespace fulmar::secure {
namespace {

std::string verdict_of(std::string_view text, const Certificate& certificate) {
    const auto role = Roles::parse(text).value().judge(certificate);
    return std::string(role ? link_role_name(*role) : layout::words_of(role.error()).name);
}

}  // namespace

TEST_CASE("secure: a star stands for characters within one part of a name") {
    using port::matches_peer_pattern;
    CHECK(matches_peer_pattern("*.member.orders", "m0.member.orders"));
    CHECK(matches_peer_pattern("m*-*.*", "m1-a-b.orders"));
    CHECK(matches_peer_pattern("*ab.x", "aabab.x"));
    CHECK_FALSE(matches_peer_pattern("*.member.orders", "x.reader.member.orders"));
    CHECK_FALSE(matches_peer_pattern("*.member.orders", "m0.member.orders.other"));
    CHECK_FALSE(matches_peer_pattern("*.member.orders", "member.orders"));
    CHECK_FALSE(matches_peer_pattern("*", "a.b"));
    CHECK_FALSE(matches_peer_pattern("m0.orders", "m0.order"));
    for (const char* text : {"", ".a", "a.", "a..b", "A.b", "a b", "member"}) {
        CHECK_FALSE(port::is_peer_pattern(text));
    }
    CHECK(port::is_peer_name(std::string(253, 'a')));
    CHECK_FALSE(port::is_peer_name(std::string(254, 'a')));
    CHECK_FALSE(port::is_peer_name("*.a"));
}

TEST_CASE("secure: a rule with a role admits whoever acts as that role") {
    std::string admitted;
    for (const LinkRole rule : kLinkRoles) {
        for (const LinkRole role : kLinkRoles) {
            admitted += port::PeerRule{std::string(link_role_name(rule))}.admits({"a", role})
                            ? link_role_name(role)[0]
                            : '-';
        }
        admitted += ' ';
    }
    CHECK(admitted == "rgom- -g-m- --om- ---m- ---mt ");
    for (const LinkRole role : kLinkRoles) {
        CHECK(port::PeerRule{std::string(port::kEveryPeer)}.admits({"a.b.test", role}));
    }
    CHECK_FALSE(port::PeerRule{"a.test"}.admits({"b.test", LinkRole::kMember}));
}

TEST_CASE("secure: the first line that matches gives the role, and a denial holds anywhere") {
    const std::string text =
        "\xEF\xBB\xBFReader  Guest.Orders # a comment\r\n\r\n\tmember *.orders other.test\r\ndeny m2.orders";
    CHECK(verdict_of(text, {"guest.orders", ""}) == "reader");
    CHECK(verdict_of(text, {"m1.orders", ""}) == "member");
    CHECK(verdict_of(text, {"other.test", ""}) == "member");
    CHECK(verdict_of(text, {"m2.orders", ""}) == "denied");
    CHECK(verdict_of(text, {"a.comment", ""}) == "no-role");
}

TEST_CASE("secure: a denial errs towards denying, and one that can match nobody is refused") {
    const auto is_denied = [](const std::string& word) {
        return !Roles::parse("gateway *.gw.firm.example\ndeny " + word)
                    .value()
                    .judge({"b.gw.firm.example", ""});
    };
    CHECK(is_denied("*.firm.example"));
    CHECK(is_denied("b"));
    CHECK_FALSE(is_denied("gw"));
    CHECK_FALSE(is_denied("*.member.firm.example"));
    for (const std::string& number : {std::string("10.0.0.1"), std::string(40, 'a'), std::string("1001")}) {
        CHECK_FALSE(Roles::parse("gateway *.gw.firm.example\ndeny " + number));
    }
}

TEST_CASE("secure: a fingerprint denies one certificate, or all below an authority") {
    const std::string digits(64, 'a');
    std::string pairs = "AA";  // as `openssl x509 -fingerprint` prints them
    for (int i = 1; i < 32; ++i) {
        pairs += ":AA";
    }
    for (const std::string& written : {"sha256:" + digits, digits, pairs}) {
        const std::string text = "member *\ndeny " + written;
        CHECK(verdict_of(text, {"m", digits}) == "denied");
        CHECK(verdict_of(text, {"m", std::string(64, 'b'), {digits}}) == "denied");
        CHECK(verdict_of(text, {"m", std::string(64, 'b')}) == "member");
    }
}

TEST_CASE("secure: a wrong line in the roles is refused with its number") {
    const std::vector<std::pair<std::string, std::string>> cases{
        {"member a\nadmin b", "line 2: 'admin' is no role"}, {"member", "line 1: member names nobody"},
        {"member a/b", "line 1: 'a/b' is no name"}, {"member a\ndeny sha256:12", "64 hexadecimal digits"},
        {"member " + std::string(64, 'a'), "is no name"}, {"deny a", "no line gives a role"},
        {"", "no line gives a role"}};
    for (const auto& [text, error] : cases) {
        const auto roles = Roles::parse(text);
        REQUIRE_FALSE(roles);
        CHECK_MESSAGE(roles.error().message.find(error) != std::string::npos, roles.error().message);
    }
}

}  // namespace fulmar::secure
