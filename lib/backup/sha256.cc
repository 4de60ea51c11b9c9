#include "backup/sha256.h"

#include "base/parse.h"

namespace fulmar::backup {

// OpenSSL 3 deprecates the functions that keep their state in a value. Their successors allocate and can
// fail.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

Sha256::Sha256() {
    SHA256_Init(&state_);
}

void Sha256::add(std::span<const std::byte> bytes) {
    SHA256_Update(&state_, bytes.data(), bytes.size());
}

Hash Sha256::value() const {
    SHA256_CTX state = state_;
    Hash hash;
    SHA256_Final(reinterpret_cast<unsigned char*>(hash.data()), &state);
    return hash;
}

#pragma GCC diagnostic pop

Hash sha256(std::span<const std::byte> bytes) {
    Sha256 sum;
    sum.add(bytes);
    return sum.value();
}

std::optional<Hash> parse_hash(std::string_view text) {
    Hash hash;
    if (text.size() != 2 * hash.size()) {
        return std::nullopt;
    }
    for (std::size_t at = 0; at < hash.size(); ++at) {
        unsigned char value = 0;
        if (!base::parse_into(text.substr(2 * at, 2), value, 16)) {
            return std::nullopt;
        }
        hash[at] = std::byte{value};
    }
    return hash;
}

}  // namespace fulmar::backup
