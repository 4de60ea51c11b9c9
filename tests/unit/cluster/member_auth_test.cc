/// TwoParties members and what lies between them: what is heard is what the other said, once; whatever
/// somebody else makes of it is not; and a restart of either needs nobody's help.
#include "cluster/member_auth.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/prng.h"

namespace fulmar::cluster {
namespace {

using AuthBytes = std::vector<std::byte>;

Secret secret(int number) {
    Secret made;
    made.fill(static_cast<std::byte>(number));
    return made;
}

/// One side, over its lives.
struct Party {
    MemberAuth::Options options;
    std::optional<MemberAuth> auth{};

    void start(Instant now) {
        static int lives = 0;
        ++lives;
        options.draw = secret(lives);
        options.draw[1] = static_cast<std::byte>(lives >> 8);
        auth.emplace(options, now);
    }

    [[nodiscard]] AuthBytes say(const std::string& text) {
        AuthBytes datagram(kSealBytes + text.size());
        std::transform(text.begin(), text.end(), datagram.begin() + kSealFront,
            [](char c) { return static_cast<std::byte>(c); });
        datagram.resize(auth->seal(datagram, text.size()));
        return datagram;
    }

    /// The verdict on a datagram at the very end of its memory, and what was said.
    std::pair<AuthVerdict, std::string> hear(const AuthBytes& datagram) {
        const Opened opened = auth->open(datagram);
        return {opened.verdict,
            std::string(reinterpret_cast<const char*>(opened.message.data()), opened.message.size())};
    }

    [[nodiscard]] std::vector<AuthBytes> due(Instant now) {
        std::vector<AuthBytes> all;
        for (AuthBytes datagram(kHandshakeMax);;) {
            const std::size_t length = auth->poll(datagram, now);
            if (length == 0) {
                return all;
            }
            all.emplace_back(datagram.begin(), datagram.begin() + static_cast<std::ptrdiff_t>(length));
        }
    }
};

MemberAuth::Options options_of(Direction out, int key = 1) {
    MemberAuth::Options options;
    options.out = out;
    options.key = secret(key);
    return options;
}

struct TwoParties {
    Instant now{seconds(5).ns};
    Party a{options_of({7, 1, 2})};
    Party b{options_of({7, 2, 1})};

    TwoParties() {
        a.start(now);
        b.start(now);
    }

    /// Handshakes over a network that loses nothing, until neither has anything to say.
    void settle() {
        for (bool moved = true; moved;) {
            moved = false;
            for (auto* from : {&a, &b}) {
                for (const AuthBytes& datagram : from->due(now)) {
                    (from == &a ? b : a).hear(datagram);
                    moved = true;
                }
            }
        }
    }
    void settle_in(Duration time) {
        now = now + time;
        settle();
    }

    /// Whether both are heard by the other.
    bool speak() {
        return b.hear(a.say("from a")) == std::pair(AuthVerdict::kMessage, std::string("from a")) &&
               a.hear(b.say("from b")) == std::pair(AuthVerdict::kMessage, std::string("from b"));
    }
};

struct Agreed : TwoParties {
    Agreed() { settle(); }
};

}  // namespace

TEST_CASE("member auth: nothing is said before there is a session, and then it is heard") {
    TwoParties two;
    CHECK_FALSE(two.a.auth->is_open());
    CHECK(two.a.say("too early").empty());
    two.settle();
    CHECK(two.a.auth->is_open());
    CHECK(two.b.auth->is_open());
    CHECK(two.a.auth->deadline() == Instant::never());
    for (int i = 0; i < 1'000; ++i) {
        REQUIRE(two.speak());
    }
    CHECK(two.b.hear(two.a.say("")).first == AuthVerdict::kMessage);
    CHECK(two.a.due(two.now).empty());
    CHECK(two.b.due(two.now).empty());
}

TEST_CASE("member auth: a key changes in three rounds, and no message is refused meanwhile") {
    for (const int former : {1, 0}) {
        TwoParties two;
        for (Party* party : {&two.a, &two.b}) {
            party->options.key = secret(former);
            party->start(two.now);
        }
        two.settle();
        const std::pair<Secret, std::optional<Secret>> rounds[]{
            {secret(former), secret(2)}, {secret(2), secret(former)}, {secret(2), std::nullopt}};
        for (const auto& [key, other_key] : rounds) {
            for (Party* party : {&two.a, &two.b}) {
                party->auth->set_keys(key, other_key);
                CHECK(two.speak());
                two.settle_in(milliseconds(10));
                CHECK_FALSE(party->auth->is_asking());
                CHECK(two.speak());
            }
        }
    }
}

TEST_CASE("member auth: the session of a key that is dropped ends") {
    Agreed two;
    REQUIRE(two.speak());
    two.b.auth->set_keys(secret(2), std::nullopt);
    CHECK(two.b.hear(two.a.say("by the former key")).first == AuthVerdict::kUnknownSession);
    two.settle_in(milliseconds(10));
    CHECK(two.b.hear(two.a.say("again")).first == AuthVerdict::kUnknownSession);

    two.a.auth->set_keys(secret(2), std::nullopt);
    two.settle_in(milliseconds(10));
    CHECK(two.speak());
}

TEST_CASE("member auth: what was not answered is asked again, at its time") {
    TwoParties two;
    REQUIRE(two.a.auth->deadline() == two.now);
    REQUIRE(two.a.due(two.now).size() == 1);
    CHECK(two.a.due(two.now).empty());
    CHECK(two.a.auth->deadline() == two.now + milliseconds(10));
    two.now = two.now + milliseconds(10);
    const auto again = two.a.due(two.now);
    REQUIRE(again.size() == 1);
    CHECK(two.b.hear(again[0]).first == AuthVerdict::kHandshake);
    CHECK(two.b.auth->deadline() <= two.now);
}

TEST_CASE("member auth: a spoilt bit anywhere is refused") {
    Agreed two;
    REQUIRE(two.speak());
    const AuthBytes datagram = two.a.say("commit");
    for (std::size_t bit = 0; bit < 8 * datagram.size(); ++bit) {
        AuthBytes spoilt = datagram;
        spoilt[bit / 8] ^= static_cast<std::byte>(1 << bit % 8);
        const AuthVerdict verdict = two.b.hear(spoilt).first;
        const std::size_t at = bit / 8;
        // Header, direction, session; sequence, message, code.
        REQUIRE(verdict == (at < 8       ? AuthVerdict::kMalformed
                               : at < 20 ? AuthVerdict::kElsewhere
                               : at < 28 ? AuthVerdict::kUnknownSession
                                         : AuthVerdict::kForged));
    }
    CHECK(two.b.hear(datagram).first == AuthVerdict::kMessage);
}

TEST_CASE("member auth: a spoilt handshake is refused") {
    TwoParties two;
    const AuthBytes request = two.a.due(two.now).at(0);
    REQUIRE(two.b.hear(request).first == AuthVerdict::kHandshake);
    const AuthBytes challenge = two.b.due(two.now).at(0);
    const auto check = [](Party& member, const AuthBytes& datagram) {
        for (std::size_t bit = 0; bit < 8 * datagram.size(); ++bit) {
            AuthBytes spoilt = datagram;
            spoilt[bit / 8] ^= static_cast<std::byte>(1 << bit % 8);
            const AuthVerdict verdict = member.hear(spoilt).first;
            REQUIRE(verdict != AuthVerdict::kHandshake);
            REQUIRE(verdict != AuthVerdict::kMessage);
        }
        for (std::size_t length = 0; length < datagram.size(); ++length) {
            const AuthBytes cut(datagram.begin(), datagram.begin() + static_cast<std::ptrdiff_t>(length));
            REQUIRE(member.hear(cut).first == AuthVerdict::kMalformed);
        }
    };
    check(two.b, request);
    check(two.a, challenge);
    CHECK_FALSE(two.a.auth->is_open());
    CHECK(two.a.hear(challenge).first == AuthVerdict::kHandshake);
    CHECK(two.a.auth->is_open());
}

TEST_CASE("member auth: cut short it is refused") {
    Agreed two;
    REQUIRE(two.speak());
    const AuthBytes datagram = two.a.say("commit");
    for (std::size_t length = 0; length < datagram.size(); ++length) {
        const AuthBytes cut(datagram.begin(), datagram.begin() + static_cast<std::ptrdiff_t>(length));
        REQUIRE(
            two.b.hear(cut).first == (length < kSealBytes ? AuthVerdict::kMalformed : AuthVerdict::kForged));
    }
    CHECK(two.b.hear(datagram).first == AuthVerdict::kMessage);
}

TEST_CASE("member auth: heard once, in whatever order within the window") {
    Agreed two;
    std::vector<AuthBytes> said;
    for (int i = 0; i < 64; ++i) {
        said.push_back(two.a.say(std::to_string(i)));
    }
    base::Prng prng(3);
    for (std::size_t i = said.size(); i > 1; --i) {
        std::swap(said[i - 1], said[prng.below(i)]);
    }
    for (const AuthBytes& datagram : said) {
        REQUIRE(two.b.hear(datagram).first == AuthVerdict::kMessage);
        REQUIRE(two.b.hear(datagram).first == AuthVerdict::kRepeated);
    }
    for (const AuthBytes& datagram : said) {
        REQUIRE(two.b.hear(datagram).first == AuthVerdict::kRepeated);
    }
}

TEST_CASE("member auth: overtaken by 63 it is heard, by 64 not") {
    for (const std::size_t others : {63U, 64U, 65U, 1'000U}) {
        Agreed two;
        REQUIRE(two.speak());
        const AuthBytes late = two.a.say("late");
        for (std::size_t i = 0; i < others; ++i) {
            REQUIRE(two.b.hear(two.a.say("next")).first == AuthVerdict::kMessage);
        }
        CHECK(two.b.hear(late).first == (others < 64 ? AuthVerdict::kMessage : AuthVerdict::kTooOld));
        CHECK(two.b.hear(late).first == (others < 64 ? AuthVerdict::kRepeated : AuthVerdict::kTooOld));
    }
}

TEST_CASE("member auth: reflected it is refused") {
    Agreed two;
    REQUIRE(two.speak());
    AuthBytes datagram = two.a.say("your own words");
    CHECK(two.a.hear(datagram).first == AuthVerdict::kElsewhere);
    // The same with the names exchanged: the code is for one direction.
    std::swap_ranges(datagram.begin() + 12, datagram.begin() + 16, datagram.begin() + 16);
    CHECK(two.a.hear(datagram).first == AuthVerdict::kUnknownSession);
    TwoParties fresh;
    AuthBytes request = fresh.a.due(fresh.now).at(0);
    CHECK(fresh.a.hear(request).first == AuthVerdict::kElsewhere);
    std::swap_ranges(request.begin() + 12, request.begin() + 16, request.begin() + 16);
    CHECK(fresh.a.hear(request).first == AuthVerdict::kForged);
}

TEST_CASE("member auth: another cluster, another member and another key have no say") {
    struct Case {
        MemberAuth::Options other;
        AuthVerdict verdict;
    };
    for (const Case& c : {Case{options_of({8, 1, 2}), AuthVerdict::kElsewhere},
             Case{options_of({7, 3, 2}), AuthVerdict::kElsewhere},
             Case{options_of({7, 1, 3}), AuthVerdict::kElsewhere},
             Case{options_of({7, 1, 2}, 9), AuthVerdict::kForged}}) {
        TwoParties two;
        TwoParties others;
        others.a.options = c.other;
        others.b.options = c.other;
        others.b.options.out = c.other.out.reversed();
        others.a.start(others.now);
        others.b.start(others.now);
        const AuthBytes request = others.a.due(others.now).at(0);
        CHECK(two.b.hear(request).first == c.verdict);
        others.a.start(others.now);
        others.settle();
        REQUIRE(others.speak());
        two.settle();
        CHECK(two.b.hear(others.a.say("stray")).first ==
              (c.verdict == AuthVerdict::kForged ? AuthVerdict::kUnknownSession : c.verdict));
        CHECK(two.speak());
    }
}

TEST_CASE("member auth: between two keys nothing comes about") {
    TwoParties two;
    two.b.options.key = secret(2);
    two.b.start(two.now);
    for (int i = 0; i < 100; ++i) {
        two.settle_in(milliseconds(10));
    }
    CHECK_FALSE(two.a.auth->is_open());
    CHECK_FALSE(two.b.auth->is_open());
}

TEST_CASE("member auth: after a restart of either both are heard again, and old words are not") {
    for (const bool a_restarts : {true, false}) {
        Agreed two;
        REQUIRE(two.speak());
        std::vector<AuthBytes> to_a;
        std::vector<AuthBytes> to_b;
        for (int i = 0; i < 10; ++i) {
            to_b.push_back(two.a.say("old"));
            to_a.push_back(two.b.say("old"));
        }
        (a_restarts ? two.a : two.b).start(two.now);
        two.settle();
        for (int round = 0; round < 2; ++round) {
            for (std::size_t i = 0; i < to_a.size(); ++i) {
                // Those to who has not restarted are of a session that is not over before the next begins.
                const AuthVerdict at_a = two.a.hear(to_a[i]).first;
                const AuthVerdict at_b = two.b.hear(to_b[i]).first;
                if (round == 1 || a_restarts) {
                    REQUIRE(at_a != AuthVerdict::kMessage);
                }
                if (round == 1 || !a_restarts) {
                    REQUIRE(at_b != AuthVerdict::kMessage);
                }
            }
            two.settle_in(milliseconds(50));
            REQUIRE(two.speak());
        }
        for (std::size_t i = 0; i < to_a.size(); ++i) {
            REQUIRE(two.a.hear(to_a[i]).first == AuthVerdict::kUnknownSession);
            REQUIRE(two.b.hear(to_b[i]).first == AuthVerdict::kUnknownSession);
        }
        REQUIRE(two.speak());
    }
}

TEST_CASE("member auth: who has been silent is heard at once by who has restarted") {
    Agreed two;
    REQUIRE(two.speak());
    two.now = two.now + seconds(1);
    two.b.start(two.now);
    two.settle();
    CHECK(two.b.hear(two.a.say("my vote")).first == AuthVerdict::kMessage);
}

TEST_CASE("member auth: who is not understood, and was not asked, learns it from the answer") {
    Agreed two;
    REQUIRE(two.speak());
    two.now = two.now + milliseconds(10);
    two.b.start(two.now);
    (void)two.b.due(two.now);  // its request is lost
    CHECK(two.b.hear(two.a.say("lost")).first == AuthVerdict::kUnknownSession);
    const auto answer = two.b.due(two.now);
    REQUIRE(answer.size() == 1);
    CHECK(two.a.auth->deadline() == Instant::never());
    CHECK(two.a.hear(answer[0]).first == AuthVerdict::kHandshake);
    CHECK(two.a.auth->deadline() <= two.now);  // it asks by itself, whatever becomes of b's request
    two.settle();
    CHECK(two.b.hear(two.a.say("heard")).first == AuthVerdict::kMessage);
}

TEST_CASE("member auth: a flood of unknown sessions is answered once in a while") {
    Agreed two;
    Agreed others;
    std::size_t answers = 0;
    for (int us = 0; us < 10'000; us += 10) {
        CHECK(two.b.hear(others.a.say("flood")).first == AuthVerdict::kUnknownSession);
        answers += two.b.due(two.now + microseconds(us)).size();
    }
    CHECK(answers >= 9);
    CHECK(answers <= 11);
    CHECK(two.speak());
}

TEST_CASE("member auth: old handshakes, said again at any time, neither open nor close anything") {
    // Everything that was ever on the wire, over restarts of both, comes again in any order.
    TwoParties two;
    std::vector<AuthBytes> wire;
    std::map<std::string, int> heard;
    base::Prng prng(11);
    const auto deliver = [&](Party& to, const AuthBytes& datagram) {
        const auto [verdict, text] = to.hear(datagram);
        if (verdict == AuthVerdict::kMessage) {
            ++heard[text];
        }
        return verdict;
    };
    int said = 0;
    int arrived = 0;
    for (int step = 0; step < 20'000; ++step) {
        two.now = two.now + microseconds(500);
        for (auto* from : {&two.a, &two.b}) {
            Party& to = from == &two.a ? two.b : two.a;
            std::vector<AuthBytes> out = from->due(two.now);
            if (from->auth->is_open()) {
                out.push_back(from->say((from == &two.a ? "a " : "b ") + std::to_string(++said)));
            }
            for (const AuthBytes& datagram : out) {
                wire.push_back(datagram);
                if (!prng.chance(0.05)) {
                    arrived += deliver(to, datagram) == AuthVerdict::kMessage ? 1 : 0;
                }
            }
        }
        if (!wire.empty()) {
            const AuthBytes& old = wire[prng.below(wire.size())];
            (void)deliver(prng.chance(0.5) ? two.a : two.b, old);
        }
        if (prng.chance(0.002)) {
            (prng.chance(0.5) ? two.a : two.b).start(two.now);
        }
    }
    CHECK(said > 30'000);
    CHECK(arrived > said * 85 / 100);
    for (const auto& [text, times] : heard) {
        REQUIRE(times == 1);
    }
    // The attacker goes on, and still they speak.
    for (const AuthBytes& old : wire) {
        (void)deliver(two.a, old);
        (void)deliver(two.b, old);
    }
    two.settle_in(milliseconds(20));
    two.settle_in(milliseconds(20));
    CHECK(two.speak());
}

TEST_CASE(
    "member auth: each knows the latest protocol that both read, also when builds are replaced and come back") {
    constexpr auto kLatest = static_cast<ProtocolVersion>(77);
    TwoParties two;
    const auto restart = [&](Party& party, ProtocolVersion protocol) {
        party.options.protocol = protocol;
        party.start(two.now);
        two.settle_in(milliseconds(10));  // when the other may ask again
        REQUIRE(two.speak());
    };
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access): each side has one
    CHECK(two.a.auth->protocol() == ProtocolVersion::kNone);
    for (const auto& [of_a, of_b] : {std::pair{kOldestProtocol, kOwnProtocol}, {kOwnProtocol, kOwnProtocol},
             {kOwnProtocol, kOldestProtocol}, {kLatest, kOwnProtocol}, {kOldestProtocol, kLatest}}) {
        restart(two.a, of_a);
        restart(two.b, of_b);
        CHECK(two.a.auth->protocol() == std::min(of_a, of_b));
        CHECK(two.b.auth->protocol() == std::min(of_a, of_b));
    }
}

namespace {

struct WithKeys : TwoParties {
    WithKeys(int key_a, ProtocolVersion of_a, int key_b, ProtocolVersion of_b) {
        a.options = options_of({7, 1, 2}, key_a);
        b.options = options_of({7, 2, 1}, key_b);
        a.options.protocol = of_a;
        b.options.protocol = of_b;
        a.start(now);
        b.start(now);
        settle();
    }
};

/// Returns whether a change of the message goes unnoticed.
bool lacks_mac(Party& from, Party& to) {
    AuthBytes datagram = from.say("yes");
    datagram.at(kSealFront) ^= std::byte{1};
    return to.hear(datagram).first == AuthVerdict::kMessage;
}

}  // namespace

TEST_CASE("member auth: only two members without a key drop the MAC") {
    for (const int key : {0, 1}) {
        WithKeys two(key, kOwnProtocol, key, kOldestProtocol);
        CHECK(lacks_mac(two.a, two.b) == (key == 0));  // as the session's first message
        REQUIRE(two.speak());
        CHECK(lacks_mac(two.b, two.a) == (key == 0));
    }
}

TEST_CASE("member auth: nothing passes to or from a member of an older protocol, until it is upgraded") {
    WithKeys two(1, kOwnProtocol, 1, static_cast<ProtocolVersion>(9));
    // NOLINTBEGIN(bugprone-unchecked-optional-access): each side has one
    CHECK(two.a.auth->is_other_outdated());
    CHECK_FALSE(two.a.auth->is_open());
    // NOLINTEND(bugprone-unchecked-optional-access)
    CHECK(two.a.hear(two.b.say("vote")).first == AuthVerdict::kUnknownSession);
    two.b.options.protocol = kOldestProtocol;
    two.b.start(two.now);
    two.settle_in(milliseconds(20));
    CHECK(two.speak());
    // NOLINTNEXTLINE(bugprone-unchecked-optional-access)
    CHECK_FALSE(two.a.auth->is_other_outdated());
}

TEST_CASE("member auth: without a key, a repeated message and one of an earlier life are still refused") {
    WithKeys two(0, kOwnProtocol, 0, kOwnProtocol);
    const AuthBytes old = two.a.say("once");
    CHECK(two.b.hear(old).first == AuthVerdict::kMessage);
    CHECK(two.b.hear(old).first == AuthVerdict::kRepeated);
    two.b.start(two.now);
    two.settle_in(milliseconds(20));
    CHECK(two.b.hear(old).first == AuthVerdict::kUnknownSession);
    two.settle_in(milliseconds(20));
    CHECK(two.speak());
}

TEST_CASE("member auth: a member with a key keeps its MAC, whatever somebody without one says") {
    WithKeys two(1, kOwnProtocol, 1, kOwnProtocol);
    REQUIRE(two.speak());
    // The stranger sees all that b says. It even knows a's draws, so it names a's sessions.
    Party stranger{options_of({7, 1, 2}, 0)};
    stranger.options.draw = two.a.options.draw;
    stranger.auth.emplace(stranger.options, two.now);
    Party helper{options_of({7, 2, 1}, 0)};
    helper.options.draw = two.b.options.draw;  // It grants b's own challenges, without a key.
    helper.auth.emplace(helper.options, two.now);
    for (int round = 0; round < 2; ++round) {
        for (const AuthBytes& datagram : helper.due(two.now)) {
            stranger.hear(datagram);
        }
        for (const AuthBytes& datagram : stranger.due(two.now)) {
            helper.hear(datagram);
            CHECK(two.b.hear(datagram).first == AuthVerdict::kForged);
        }
    }
    REQUIRE(lacks_mac(stranger, helper));
    CHECK(two.b.hear(stranger.say("tagged")).first == AuthVerdict::kForged);
    CHECK(two.speak());
    CHECK_FALSE(lacks_mac(two.b, two.a));

    // After a restart with the same draws, b waits for exactly the challenge that the tag was made for.
    two.b.auth.emplace(two.b.options, two.now);
    CHECK(two.b.hear(stranger.say("tagged")).first == AuthVerdict::kUnknownSession);

    const WithKeys unlike(0, kOwnProtocol, 1, kOwnProtocol);
    CHECK_FALSE(unlike.a.auth->is_open());
    CHECK_FALSE(unlike.b.auth->is_open());
}

TEST_CASE("member auth: who claims to have sent it") {
    Agreed two;
    CHECK(MemberAuth::claimed_sender(two.a.say("x")) == 1);
    CHECK(MemberAuth::claimed_sender(two.b.say("x")) == 2);
    CHECK_FALSE(MemberAuth::claimed_sender({}));
    CHECK(two.b.auth->incoming() == Direction{7, 1, 2});
}

}  // namespace fulmar::cluster
