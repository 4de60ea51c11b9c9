/// The key that members of a cluster share, as text: 64 hexadecimal digits; blanks and lines do not count,
/// and `#` begins a comment. A second key may follow while the key is being changed. A file is read with
/// drivers/secret_file, which refuses one that others can read.
/// threads: functions of their arguments.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/mac.h"
#include "fulmar/result.h"

namespace fulmar::cluster {

struct MemberKeys {
    Secret key{};                       ///< The member signs with it.
    std::optional<Secret> other_key{};  ///< The member accepts this one too.
};

/// errors: kGeneric; what was read is not in the message.
[[nodiscard]] Result<MemberKeys> parse_member_keys(std::string_view text);

}  // namespace fulmar::cluster
