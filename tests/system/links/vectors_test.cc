// The test vectors of apps/manual/reference/link-format.md, with both ciphers.
#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "drivers/secure_dir/crypto_choice.h"
#include "drivers/secure_dir/openssl.h"
#include "secure/format.h"
#include "tests/unit/golden.h"

namespace fulmar::secure {
namespace {

constexpr std::uint32_t kVectorKeyNumber = 0x1234567;
constexpr std::uint32_t kVectorCounter = 258;
constexpr std::uint16_t kVectorPort = 20000;

std::vector<std::byte> golden_vector(const std::string& name) {
    std::istringstream text(test::read_golden("links/vectors.txt"));
    std::vector<std::byte> bytes;
    std::string label;
    for (std::string group; text >> group;) {
        label = group.ends_with(':') ? group : label;
        for (std::size_t i = 0; label == name + ":" && group != label && i < group.size(); i += 2) {
            bytes.push_back(static_cast<std::byte>(std::stoi(group.substr(i, 2), nullptr, 16)));
        }
    }
    return bytes;
}

bool is_vector(const std::string& name, Bytes bytes) {
    return std::ranges::equal(bytes, golden_vector(name));
}

RunId vector_run() {
    return {0xaaaa'aaaa'aaaa'aaaa, name_hash(drivers::openssl_crypto(), "teller.gateway.orders")};
}

Cookie vector_cookie() {
    Cookie cookie;
    cookie.fill(std::byte{0xcc});
    return cookie;
}

Bytes vector_hello() {
    return std::as_bytes(std::span(std::string_view("hello!")));
}

void check_sealed_vector(
    Crypto& crypto, const std::string& name, std::size_t secret, std::uint32_t flags, Bytes content) {
    std::array<std::byte, kSecretBytes> exported{};
    for (std::size_t i = 0; i < exported.size(); ++i) {
        exported[i] = static_cast<std::byte>(secret * kSecretBytes + i);
    }
    const auto cipher = crypto.cipher(exported);
    const Covered covered =
        covered_bytes(word::kMark | flags | kVectorKeyNumber, kVectorCounter, kVectorPort);
    std::vector<std::byte> sealed(covered.begin(), covered.begin() + kSealedHeaderBytes);
    sealed.resize(content.size() + kSealingBytes);
    REQUIRE(cipher->seal(kVectorCounter, covered, content, sealed.data() + kSealedHeaderBytes));
    CHECK(is_vector(name, sealed));

    std::vector<std::byte> opened(content.size());
    REQUIRE(cipher->open(kVectorCounter, covered, Bytes(sealed).subspan(kSealedHeaderBytes), opened.data()));
    CHECK(std::ranges::equal(opened, content));
}

TEST_CASE("link packets and greetings are the page's vectors") {
    using Type = LinkPacket::Type;
    const RunId run = vector_run();
    LinkPacket::Buffer buffer;
    CHECK(is_vector("run", std::as_bytes(std::span(&run, 1))));
    CHECK(is_vector("question", LinkPacket{.type = Type::kQuestion, .number = 7}.write(buffer)));
    CHECK(is_vector(
        "answer", LinkPacket{Type::kAnswer, Side::kReceiver, 7, run, vector_cookie()}.write(buffer)));
    const LinkPacket piece{Type::kToServer, Side::kSender, 7, run, vector_cookie(), 2, 1, vector_hello()};
    CHECK(is_vector("piece", piece.write(buffer)));
    CHECK(
        is_vector("greeting", Greeting{.key_number = kVectorKeyNumber, .generation = 1, .run = run}.write()));
}

TEST_CASE("sealed datagrams are the page's vectors") {
    for (const auto wish : {drivers::CipherWish::kAuto, drivers::CipherWish::kOpenssl}) {
        const drivers::CryptoChoice chosen = drivers::choose_crypto(wish);
        CAPTURE(chosen.text);
        check_sealed_vector(*chosen.crypto, "datagram", secret_index(false, Side::kSender, Side::kReceiver),
            0, vector_hello());
        check_sealed_vector(*chosen.crypto, "signal", secret_index(true, Side::kReceiver, Side::kSender),
            word::kAnswers | word::kFromReceiver | word::kSignal,
            Signal{Signal::Type::kChallenge, vector_cookie()}.write());
    }
}

TEST_CASE(
    "the default cipher opens OpenSSL's datagrams of each length, and refuses any changed bit of a tag") {
    std::array<std::byte, kSecretBytes> secret{};
    std::vector<std::byte> bytes(1500);
    std::ranges::generate(bytes, [next = 0]() mutable { return static_cast<std::byte>(next += 37); });
    std::copy_n(bytes.begin(), secret.size(), secret.begin());
    const auto cipher = drivers::choose_crypto(drivers::CipherWish::kAuto).crypto->cipher(secret);
    const auto reference = drivers::openssl_crypto().cipher(secret);
    for (std::uint32_t length = 0; length < bytes.size(); ++length) {
        CAPTURE(length);
        const Covered covered = covered_bytes(word::kMark, length, kVectorPort);
        std::vector<std::byte> sealed(length + kTagBytes);
        std::vector<std::byte> opened(sealed.size());
        REQUIRE(reference->seal(length, covered, Bytes(bytes).first(length), sealed.data()));
        REQUIRE(cipher->open(length, covered, sealed, opened.data()));
        REQUIRE(std::equal(bytes.begin(), bytes.begin() + length, opened.begin()));
        REQUIRE_FALSE(cipher->open(length + 1, covered, sealed, opened.data()));
        REQUIRE_FALSE(cipher->open(length, covered, Bytes(sealed).last(kTagBytes - 1), opened.data()));
        sealed[length + length / 8 % kTagBytes] ^= std::byte{1} << length % 8;
        REQUIRE_FALSE(cipher->open(length, covered, sealed, opened.data()));
    }
}

}  // namespace
}  // namespace fulmar::secure
