// The bytes of sealed links, the replay window, and cookies.
#include <set>

#include <doctest/doctest.h>

#include "tests/unit/secure/link_rig.h"

namespace fulmar::secure::rig {

TEST_CASE("secure: the window takes each of its last 65,536 counters once") {
    for (const std::uint32_t highest : {65'536U, 65'599U, 65'600U, 1'000'001U, UINT32_MAX}) {
        ReplayWindow window;
        window.add(highest);
        CHECK_FALSE(window.is_fresh(highest));
        CHECK_FALSE(window.is_fresh(highest - ReplayWindow::kLength));
        for (const std::uint32_t age :
            {1U, 63U, 64U, ReplayWindow::kLength - 64, ReplayWindow::kLength - 1}) {
            CHECK(window.is_fresh(highest - age));
            window.add(highest - age);
            CHECK_FALSE(window.is_fresh(highest - age));
        }
    }
    ReplayWindow window;
    CHECK(window.is_fresh(0));
    window.add(0);
    CHECK_FALSE(window.is_fresh(0));
}

TEST_CASE("secure: the window agrees with a set over steps and leaps") {
    base::Prng draws(1);
    ReplayWindow window;
    std::set<std::uint32_t> seen;
    std::int64_t highest = 0;
    for (int i = 0; i < 50'000; ++i) {
        const std::int64_t reach = draws.chance(0.01) ? 70'000 : 200;
        const std::int64_t near = draws.chance(0.3) ? highest - ReplayWindow::kLength : highest;
        const auto counter =
            static_cast<std::uint32_t>(std::max<std::int64_t>(near + draws.between(-reach, reach), 0));
        const bool is_fresh = highest - counter < ReplayWindow::kLength && seen.insert(counter).second;
        REQUIRE(window.is_fresh(counter) == is_fresh);
        if (is_fresh) {
            window.add(counter);
            highest = std::max<std::int64_t>(highest, counter);
        }
    }
}

TEST_CASE("secure: link packets are read as they were written, and only at their own length") {
    using Type = LinkPacket::Type;
    const std::vector<std::byte> data(LinkPacket::kDataMax, std::byte{7});
    const LinkPacket piece{Type::kToServer, Side::kReceiver, 1, {2, 3}, {std::byte{4}}, 5, 6, data};
    std::vector<std::byte> bytes = written(piece);
    CHECK(bytes.size() == 1200);
    CHECK(base::load_le<std::int32_t>(bytes.data(), 0) < 0);
    const LinkPacket read = LinkPacket::read(bytes).value();
    CHECK((read.type == piece.type && read.side == piece.side && read.number == 1 && read.run == piece.run));
    CHECK((read.cookie == piece.cookie && read.index == 5 && read.acknowledged == 6));
    CHECK(std::ranges::equal(read.data, data));
    bytes.emplace_back();
    CHECK_FALSE(LinkPacket::read(bytes));
    CHECK_FALSE(LinkPacket::read(Bytes(bytes).first(LinkPacket::kPieceHeaderBytes - 1)));

    for (const Type type :
        {Type::kQuestion, Type::kAnswer, Type::kUnknownKey, Type::kNoLinks, Type::kLinksOnly}) {
        bytes = written({.type = type, .number = 9});
        CHECK(LinkPacket::read(bytes).value().number == 9);
        CHECK_FALSE(LinkPacket::read(Bytes(bytes).first(bytes.size() - 1)));
        bytes.emplace_back();
        CHECK_FALSE(LinkPacket::read(bytes));
    }
    for (const auto& [at, value] : {std::pair{4U, 0}, {4U, 8}, {5U, 2}}) {
        bytes = written({.type = Type::kUnknownKey});
        bytes[at] = static_cast<std::byte>(value);
        CHECK_FALSE(LinkPacket::read(bytes));
    }
}

TEST_CASE("secure: signals and greetings are read as they were written, within their ranges") {
    const Signal signal{Signal::Type::kProof, {std::byte{1}, std::byte{2}}};
    CHECK(Signal::read(signal.write()).value().write() == signal.write());
    CHECK_FALSE(Signal::read(Signal{Signal::Type{}}.write()));
    CHECK_FALSE(Signal::read(Signal{Signal::Type{4}}.write()));
    CHECK_FALSE(Signal::read(bytes_of("\1")));

    const Greeting greeting{
        .key_number = word::kKeyNumber, .generation = Greeting::kGenerationMax, .run = {1, 2}};
    CHECK(Greeting::read(greeting.write()).value().write() == greeting.write());
    CHECK_FALSE(Greeting::read(Greeting{.key_number = 0}.write()));
    CHECK_FALSE(Greeting::read(Greeting{.key_number = word::kKeyNumber + 1}.write()));
    CHECK_FALSE(
        Greeting::read(Greeting{.key_number = 1, .generation = Greeting::kGenerationMax + 1}.write()));
    CHECK(Greeting::read(Greeting{.refusal = LinkRefusal::kDenied}.write()).value().refusal ==
          LinkRefusal::kDenied);
    // A later version may know more reasons.
    CHECK(Greeting::read(Greeting{.refusal = LinkRefusal{200}}.write()).value().refusal ==
          LinkRefusal::kHandshake);
}

TEST_CASE("secure: a cookie holds for one binding, one address and ten seconds") {
    stand_in::Crypto crypto;
    Cookies cookies(crypto.cipher(std::array<std::byte, kSecretBytes>{}));
    const Instant now{seconds(5).ns};
    const Cookie cookie = cookies.make(now, 1, address(0, 7));
    CHECK(cookies.make(now, 1, address(0, 7)) != cookie);
    CHECK(cookies.is_valid(now + seconds(9), 1, address(0, 7), cookie));
    CHECK_FALSE(cookies.is_valid(now + seconds(11), 1, address(0, 7), cookie));
    CHECK_FALSE(cookies.is_valid(now, 2, address(0, 7), cookie));
    CHECK_FALSE(cookies.is_valid(now, 1, address(1, 7), cookie));
    CHECK_FALSE(cookies.is_valid(now, 1, address(0, 8), cookie));
    CHECK(crypto.repeated_nonces() == 0);
}

TEST_CASE("secure: the stand-in notices a nonce that comes twice, also in another cipher of that secret") {
    stand_in::Crypto crypto;
    std::array<std::byte, kTagBytes> tag{};
    for (const std::uint64_t repeats : {0U, 1U}) {
        CHECK(crypto.cipher(std::array<std::byte, kSecretBytes>{})->seal(5, {}, {}, tag.data()));
        CHECK(crypto.repeated_nonces() == repeats);
    }
}

}  // namespace fulmar::secure::rig
