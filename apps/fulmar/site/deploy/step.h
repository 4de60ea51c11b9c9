/// One change that a machine makes under its lock. Each may be interrupted, and each may be repeated.
/// threads: values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "apps/fulmar/site/deploy/survey.h"

namespace fulmar::site {

/// A part of a file. What no piece covers is zero.
struct Piece {
    std::string file;
    std::uint64_t length = 0;  ///< of the whole file
    std::uint64_t offset = 0;
    std::string bytes{};
};

/// What a running process has read, where its environment is about to be no guide to that.
struct Pin {
    std::string unit;
    std::string process;
    Fingerprint fingerprint;
};

struct Step {
    enum class Kind : std::uint8_t {
        kDeny,   ///< adds `denials` to all secure-dirs
        kCheck,  ///< tries `service`, and leaves nothing behind
        kClaim,  ///< takes `generations`, and ends `denials`
        // The machine takes the others only if it has `generation`.
        kPut,  ///< the items at `paths`; a secure-dir gets `denials` too
        kStart,
        kReload,
        kRestart,    ///< unless `process` has ended already
        kStop,       ///< also across a reboot
        kRemove,     ///< the service and its files, but not its data
        kSetAside,   ///< renames a stopped service's data to `name`
        kBeginLog,   ///< makes the empty folder `name` beside the member's directory
        kFillLog,    ///< writes `piece` into that
        kPlaceLog,   ///< renames it to the member's directory, which must be absent
        kAddMember,  ///< at the address `name`
        kReplaceMember,
        kRemoveMember,
        kFound,
    };

    Kind kind = Kind::kDeny;
    std::string cluster{};
    std::string generation{};
    Service service{};
    Words paths{};
    std::vector<Pin> pins{};
    Denials denials{};
    Generations generations{};
    std::string process{};
    std::string name{};
    Piece piece{};
    int member = 0;

    [[nodiscard]] bool is_command() const { return kind >= Kind::kAddMember; }
};

}  // namespace fulmar::site
