#include "tests/stand_in/crypto.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/bytes.h"

namespace fulmar::stand_in {
namespace {

constexpr std::size_t kWordBytes = sizeof(std::uint64_t);

}  // namespace

class Crypto::WordCipher final : public secure::Cipher {
  public:
    WordCipher(Crypto& crypto, std::uint64_t key)
        : crypto_(crypto), key_(key), next_counter_(crypto.next_counters_[key]) {}

    bool seal(std::uint64_t counter, secure::Bytes covered, secure::Bytes plain, std::byte* out) override {
        crypto_.last_key_ = key_;
        crypto_.repeated_nonces_ += counter < next_counter_ ? 1 : 0;
        next_counter_ = std::max(next_counter_, counter + 1);
        mask(counter, plain, out);
        std::ranges::copy(tag(counter, covered, {out, plain.size()}), out + plain.size());
        return true;
    }

    /// Like OpenSSL, it writes the output before it looks at the tag.
    bool open(std::uint64_t counter, secure::Bytes covered, secure::Bytes sealed, std::byte* out) override {
        const secure::Bytes content = sealed.first(sealed.size() - secure::kTagBytes);
        mask(counter, content, out);
        return std::ranges::equal(tag(counter, covered, content), sealed.last(secure::kTagBytes));
    }

  private:
    void mask(std::uint64_t counter, secure::Bytes in, std::byte* out) const {
        const std::uint64_t start = stir(key_, counter);
        std::size_t at = 0;
        for (; at + kWordBytes <= in.size(); at += kWordBytes) {
            base::store_le(out, at, base::load_le<std::uint64_t>(in.data(), at) ^ stir(start, at));
        }
        for (; at < in.size(); ++at) {
            out[at] = in[at] ^ static_cast<std::byte>(stir(start, at));
        }
    }

    [[nodiscard]] std::array<std::byte, secure::kTagBytes> tag(
        std::uint64_t counter, secure::Bytes covered, secure::Bytes content) const {
        const std::uint64_t sum = stir(stir(stir(~key_, counter), covered), content);
        return std::bit_cast<std::array<std::byte, secure::kTagBytes>>(std::array{sum, stir(sum, key_)});
    }

    Crypto& crypto_;
    const std::uint64_t key_;
    std::uint64_t& next_counter_;
};

std::uint64_t stir(std::uint64_t state, secure::Bytes bytes) {
    std::size_t at = 0;
    for (; at + kWordBytes <= bytes.size(); at += kWordBytes) {
        state = stir(state, base::load_le<std::uint64_t>(bytes.data(), at));
    }
    for (; at < bytes.size(); ++at) {
        state = stir(state, static_cast<std::uint64_t>(bytes[at]));
    }
    return stir(state, bytes.size());
}

void expand(std::uint64_t seed, std::span<std::byte> out) {
    base::Prng prng(seed);
    std::ranges::generate(out, [&] { return static_cast<std::byte>(prng.next()); });
}

std::array<std::byte, 32> Crypto::sha256(secure::Bytes bytes) {
    std::array<std::byte, 32> hash{};
    expand(stir(0, bytes), hash);
    return hash;
}

std::unique_ptr<secure::Cipher> Crypto::cipher(std::span<const std::byte, secure::kSecretBytes> secret) {
    return std::make_unique<WordCipher>(*this, stir(0, secret));
}

std::unique_ptr<secure::Cipher> Crypto::last_sealer() {
    return std::make_unique<WordCipher>(*this, last_key_);
}

void Crypto::wipe(std::span<std::byte> secret) {
    std::ranges::fill(secret, std::byte{});
}

std::unique_ptr<secure::Links> Crypto::links(
    Identity identity, const secure::LinkOptions& options, std::string_view roles) {
    return secure::Links::create(
        options, *this, credentials(std::move(identity)), secure::Roles::parse(roles).value())
        .value();
}

}  // namespace fulmar::stand_in
