/// The file `roles`, and the rule of `peer=`. A file gives roles or an error of one line. Its first two words
/// are also a rule and a name, which must match as a plain search says. The rule `**` admits everybody.
#include "fuzz.h"
#include "port/peer_rule.h"
#include "secure/roles.h"

namespace roles_fuzz {
namespace {

/// Keeps the lengths of the name that the pattern can have covered so far.
bool matches_slowly(std::string_view pattern, std::string_view name) {
    std::vector<bool> covered(name.size() + 1);
    covered[0] = true;
    for (const char wanted : pattern) {
        std::vector<bool> next(covered.size());
        for (std::size_t i = 0; i < next.size(); ++i) {
            next[i] = wanted == '*' ? covered[i] || (i > 0 && next[i - 1] && name[i - 1] != '.')
                                    : i > 0 && covered[i - 1] && name[i - 1] == wanted;
        }
        covered = next;
    }
    return covered.back();
}

}  // namespace

FUZZ_TARGET(roles)(const std::uint8_t* data, std::size_t size) {
    using namespace fulmar;
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    const std::string rule(text.substr(0, text.find(' ')));
    const std::string_view rest = text.substr(std::min(rule.size() + 1, size));
    const std::string name(rest.substr(0, rest.find_first_of(" \n")));
    if (port::is_peer_pattern(rule) && port::is_peer_name(name)) {
        FUZZ_CHECK(port::PeerRule{rule}.admits({name}) == (rule == "**" || matches_slowly(rule, name)));
    }
    const auto roles = secure::Roles::parse(text);
    if (!roles) {
        FUZZ_CHECK(!roles.error().message.empty() && roles.error().message.find('\n') == std::string::npos);
        return 0;
    }
    const std::string fingerprint(64, 'a');
    (void)roles->judge({name, fingerprint});
    const auto denying = secure::Roles::parse(std::string(text) + "\ndeny " + fingerprint);
    FUZZ_CHECK(denying.value().judge({name, fingerprint}).error() == secure::LinkRefusal::kDenied);
    return 0;
}

}  // namespace roles_fuzz
