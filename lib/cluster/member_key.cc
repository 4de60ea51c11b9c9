#include "cluster/member_key.h"

#include <string>

#include "base/hex.h"

namespace fulmar::cluster {
namespace {

Unexpected<Error> refuse(const std::string& why) {
    return fail(ErrorCode::kGeneric,
        "a member key is 64 hexadecimal digits, but " + why + "; make one with: openssl rand -hex 32");
}

}  // namespace

Result<MemberKeys> parse_member_keys(std::string_view text) {
    constexpr std::size_t kKeyDigits = 2 * kSecretBytes;
    std::array<Secret, 2> keys{};
    std::size_t digits = 0;
    bool in_comment = false;
    for (const char c : text) {
        in_comment = (in_comment || c == '#') && c != '\n';
        if (in_comment || c == '\n' || c == ' ' || c == '\t' || c == '\r') {
            continue;
        }
        const int value = base::hex_value(c);
        if (value < 0) {
            return refuse("there is something else after digit " + std::to_string(digits));
        }
        if (digits == keys.size() * kKeyDigits) {
            return refuse("there are more than two keys");
        }
        std::byte& byte = keys.at(digits / kKeyDigits).at(digits % kKeyDigits / 2);
        byte = (byte << 4) | static_cast<std::byte>(value);
        ++digits;
    }
    if (digits == 0 || digits % kKeyDigits != 0) {
        return refuse("there are " + std::to_string(digits));
    }
    return MemberKeys{keys[0], digits > kKeyDigits ? std::optional(keys[1]) : std::nullopt};
}

}  // namespace fulmar::cluster
