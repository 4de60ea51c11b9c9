#include "cluster_member/requests/feed_passes.h"

#include <algorithm>
#include <array>
#include <bit>
#include <sodium/crypto_hash_sha256.h>

#include "base/bytes.h"

namespace fulmar::cluster {

std::int64_t feed_pass(std::string_view shown, std::string_view answered) {
    const std::string text =
        std::string("feed ").append(shown).append(answered.empty() ? "" : " ").append(answered);
    std::array<std::byte, crypto_hash_sha256_BYTES> hash{};
    crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()),
        reinterpret_cast<const unsigned char*>(text.data()), text.size());
    return static_cast<std::int64_t>(std::byteswap(base::load_le<std::uint64_t>(hash.data(), 0)) >> 4);
}

void FeedPasses::take(std::span<const config::CredentialLine> lines) {
    std::erase_if(passes_, [lines](const auto& each) {
        return !std::ranges::contains(lines, each.second.principal, &config::CredentialLine::principal);
    });
    for (auto& [number, pass] : passes_) {
        pass.is_current = false;
    }
    for (const config::CredentialLine& line : lines) {
        passes_[feed_pass(line.shown, line.answered)] = {line.principal};
    }
}

}  // namespace fulmar::cluster
