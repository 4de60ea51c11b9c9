// Who may connect, by a list of secrets.
#include "archive_server/credentials.h"

#include <span>

#include "server_rig.h"

using namespace fulmar;
using namespace fulmar::archive_server::test;
using Kind = Authenticator::Decision::Kind;

namespace {

std::vector<std::byte> bytes(const std::string& text) {
    const std::span made = std::as_bytes(std::span(text));
    return {made.begin(), made.end()};
}

std::string text(const std::vector<std::byte>& bytes) {
    return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string error_of(const std::string& text) {
    const auto parsed = Credentials::parse(text);
    REQUIRE_FALSE(parsed);
    return parsed.error().message;
}

constexpr const char* kList =
    "# who may connect\n"
    "\n"
    "alice  wonder   # by her secret\n"
    "\talice land deeper\r\n"
    "bob builds";

}  // namespace

TEST_CASE("archive credentials: a secret is the whole of what is shown") {
    auto credentials = Credentials::parse(kList);
    REQUIRE(credentials);
    CHECK((*credentials)->size() == 3);
    const auto kind = [&](const std::string& shown) {
        return (*credentials)->on_connect(7, bytes(shown), Instant{}).kind;
    };
    const auto accepted = (*credentials)->on_connect(7, bytes("alice:wonder"), Instant{});
    CHECK(accepted.kind == Kind::kAccept);
    CHECK(text(accepted.bytes) == "alice");
    CHECK(kind("bob:builds") == Kind::kAccept);
    for (const char* shown : {"", "alice", "alice:", "alice:wonde", "alice:wonderl", "Alice:wonder",
             "bob:wonder", "bob:builds\n", "alice:deeper", "# who may connect"}) {
        CAPTURE(shown);
        CHECK(kind(shown) == Kind::kReject);
    }
    CHECK((*credentials)->challenged_count() == 0);
}

TEST_CASE("archive credentials: a challenge takes one answer, of the session that was challenged") {
    auto credentials = Credentials::parse(kList);
    REQUIRE(credentials);
    const auto challenge = [&](std::int64_t session) {
        return (*credentials)->on_connect(session, bytes("alice:land"), Instant{}).kind;
    };
    const auto answer = [&](std::int64_t session, const std::string& shown) {
        return (*credentials)->on_challenge_response(session, bytes(shown), Instant{});
    };
    REQUIRE(challenge(1) == Kind::kChallenge);
    CHECK(answer(2, "alice:deeper").kind == Kind::kReject);
    CHECK(text(answer(1, "alice:deeper").bytes) == "alice");
    CHECK(answer(1, "alice:deeper").kind == Kind::kReject);
    REQUIRE(challenge(1) == Kind::kChallenge);
    CHECK(answer(1, "alice:land").kind == Kind::kReject);
    CHECK(answer(1, "alice:deeper").kind == Kind::kReject);

    REQUIRE(challenge(3) == Kind::kChallenge);
    CHECK((*credentials)->challenged_count() == 1);
    (*credentials)->on_end(3);
    CHECK((*credentials)->challenged_count() == 0);
}

TEST_CASE("archive credentials: a list that cannot be read names the line") {
    CHECK(error_of("alice a\nbob\n").starts_with("line 2: write PRINCIPAL SECRET"));
    CHECK(error_of("a b c d").starts_with("line 1: "));
    CHECK(error_of("a:b c") == "line 1: a principal may not have a colon");
    CHECK(error_of("a b\na b c") == "line 2: this secret of a is listed twice");
    CHECK(error_of("a " + std::string(5000, 'x')).find("4096") != std::string::npos);
}

TEST_CASE("archive credentials: clients connect with theirs, and are told when they are not good enough") {
    auto credentials = Credentials::parse(kList);
    REQUIRE(credentials);
    Rig at;
    at.options.authenticator = credentials->get();
    at.options.connect_timeout = seconds(1);
    at.start();
    const auto with = [&](const std::string& shown, const std::string& answered) {
        ArchiveClientOptions options = at.session_options();
        options.credentials.initial = [=] { return bytes(shown); };
        if (!answered.empty()) {
            options.credentials.on_challenge = [=](std::span<const std::byte> challenge) {
                CHECK(text({challenge.begin(), challenge.end()}) == "response of alice");
                return bytes(answered);
            };
        }
        return at.try_connect(std::move(options));
    };
    CHECK(with("alice:wonder", ""));
    CHECK(with("alice:land", "alice:deeper"));
    for (const auto& said :
        {std::pair("alice:wander", ""), std::pair("", ""), std::pair("alice:land", "alice:wonder")}) {
        CAPTURE(said.first);
        const auto refused = with(said.first, said.second);
        REQUIRE_FALSE(refused);
        CHECK(refused.error().archive_code == ArchiveErrorCode::kAuthenticationRejected);
        CHECK(refused.error().message.find("authentication rejected") != std::string::npos);
    }
    // One that goes away in the middle leaves nothing behind.
    const auto silent = with("alice:land", "");
    CHECK_FALSE(silent);
    CHECK(at.run_until([&] { return (*credentials)->challenged_count() == 0; }));
}

TEST_CASE("archive credentials: a # within a secret is part of it") {
    auto credentials = Credentials::parse("# clients\rdesk k7#Vq2 # the desk\r\n");
    REQUIRE(credentials);
    CHECK((*credentials)->on_connect(7, bytes("desk:k7#Vq2"), Instant{}).kind == Kind::kAccept);
    CHECK((*credentials)->on_connect(7, bytes("desk:k7"), Instant{}).kind == Kind::kReject);
    CHECK(error_of("desk\u00A0k7").find("no-break space") != std::string::npos);
    CHECK(error_of("desk #k7").find("cannot begin with") != std::string::npos);
}

TEST_CASE("archive credentials: a wrong login gets one warning in 10 s, which shows no secret") {
    std::vector<std::string> warnings;
    Credentials credentials(*parse_credential_lines("desk k7Vq2\nrisk one two\n"),
        [&warnings](const std::string& warning) { warnings.push_back(warning); });
    const auto kind = [&](const std::string& shown, int second) {
        return credentials.on_connect(7, bytes(shown), Instant{} + seconds(second)).kind;
    };
    CHECK(kind("", 0) == Kind::kReject);
    CHECK(kind("desk:k7Vq", 0) == Kind::kReject);
    CHECK(kind("desk:k7", 9) == Kind::kReject);
    CHECK(kind("k7Vq2", 10) == Kind::kReject);
    REQUIRE(kind("risk:one", 20) == Kind::kChallenge);
    CHECK(credentials.on_challenge_response(7, bytes("risk:tw"), Instant{} + seconds(20)).kind ==
          Kind::kReject);
    REQUIRE(warnings.size() == 3);
    CHECK(warnings[0].starts_with("refused a wrong secret of 'desk':"));
    CHECK(warnings[1].starts_with("refused a login with an unknown name:"));
    CHECK(warnings[2].starts_with("refused a wrong secret of 'risk':"));
    CHECK_FALSE((warnings[0] + warnings[1]).contains("k7"));
}

TEST_CASE("archive credentials: a challenge outlasts a new list only if its line does") {
    Credentials credentials(*parse_credential_lines("alice land deeper\nbob builds higher\n"));
    REQUIRE(credentials.on_connect(1, bytes("alice:land"), Instant{}).kind == Kind::kChallenge);
    REQUIRE(credentials.on_connect(2, bytes("bob:builds"), Instant{}).kind == Kind::kChallenge);
    CHECK_FALSE(
        credentials.replace(*parse_credential_lines("bob builds higher\nalice land deeper\neve new\n")));
    CHECK(credentials.replace(*parse_credential_lines("alice land deeper\n")));
    CHECK(credentials.on_challenge_response(1, bytes("alice:deeper"), Instant{}).kind == Kind::kAccept);
    CHECK(credentials.on_challenge_response(2, bytes("bob:higher"), Instant{}).kind == Kind::kReject);
    CHECK(credentials.knows(bytes("alice")));
    CHECK_FALSE(credentials.knows(bytes("bob")));
}
