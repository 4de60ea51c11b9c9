/// The passes with which readers join a member's feed (lib/decisions/0173). Each line of the
/// `credentials-file` has one, which is the same at all members.
/// threads: the member's thread.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "config/credential_lines.h"

namespace fulmar::cluster {

/// Returns the first 60 bits of the SHA-256 of `feed SHOWN`, or of `feed SHOWN ANSWERED` after a challenge.
[[nodiscard]] std::int64_t feed_pass(std::string_view shown, std::string_view answered);

class FeedPasses {
  public:
    /// Takes the file's present lines.
    void take(std::span<const config::CredentialLine> lines);
    /// The pass of a changed secret keeps the readers that it has, and admits no further one.
    [[nodiscard]] bool admits(std::int64_t pass, bool is_reading) const {
        const auto found = passes_.find(pass);
        return found != passes_.end() && (found->second.is_current || is_reading);
    }

  private:
    struct Pass {
        std::string principal;
        bool is_current = true;
    };
    std::map<std::int64_t, Pass> passes_;
};

}  // namespace fulmar::cluster
