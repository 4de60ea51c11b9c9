/// The file `roles`, which gives names their roles and denies peers.
///
///     member  *.member.orders      # The first line that matches gives the role.
///     gateway teller.gateway.orders quotes.gateway.orders
///     deny    m2.member.orders     # A denial holds wherever it stands.
///     deny    sha256:9f86d081...   # the fingerprint of one certificate
///
/// threads: values.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "fulmar/link_peer.h"
#include "fulmar/result.h"
#include "secure/crypto.h"

namespace fulmar::secure {

class Roles {
  public:
    /// errors: kGeneric with the line's number. A file that gives no role at all is one, too.
    [[nodiscard]] static Result<Roles> parse(std::string_view text);

    /// Returns the role, or kDenied or kNoRole.
    [[nodiscard]] Result<LinkRole, LinkRefusal> judge(const Certificate& certificate) const;

    bool operator==(const Roles&) const = default;

  private:
    struct Grant {
        std::string pattern;
        LinkRole role = LinkRole::kReader;

        bool operator==(const Grant&) const = default;
    };

    [[nodiscard]] Status add_line(std::string_view line);
    [[nodiscard]] Status add(std::optional<LinkRole> role, std::string word);

    std::vector<Grant> grants_;
    std::vector<std::string> denied_patterns_;
    std::vector<std::string> denied_fingerprints_;
};

}  // namespace fulmar::secure
