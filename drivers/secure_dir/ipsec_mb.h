/// AES-256-GCM by intel-ipsec-mb, which is loaded at run time (lib/decisions/0134).
/// threads: any, once in a process.
#pragma once

#include <string>

#include "fulmar/result.h"
#include "secure/crypto.h"

namespace fulmar::drivers {

struct IpsecMb {
    secure::Crypto* crypto = nullptr;  ///< It lives as long as the process.
    std::string version;
};

/// `others` does all but the cipher, and must live as long as the process.
/// errors: kGeneric, one clause that says why the library cannot be used, and the fix if there is one.
[[nodiscard]] Result<IpsecMb> load_ipsec_mb(secure::Crypto& others);

}  // namespace fulmar::drivers
