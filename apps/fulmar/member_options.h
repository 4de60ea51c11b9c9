/// The options by which a verb reaches the members of a cluster or a sequencer, and logs in.
#pragma once

#include <string>

#include "apps/fulmar/command.h"
#include "fulmar/cluster/options.h"

namespace fulmar::cli {

struct MemberAddresses {
    std::string members;
    std::string channel = "aeron:udp?endpoint=localhost:0";
};

struct MemberLogin {
    MemberAddresses addresses;
    std::string credentials_file;
    double timeout_s = 10;

    [[nodiscard]] Duration timeout() const;
    /// errors: the file of credentials cannot be read.
    [[nodiscard]] Result<ClusterClientOptions> session_options(std::string client_name) const;
};

/// Adds --members and --channel.
void add_member_addresses(CLI::App& verb, MemberAddresses& addresses);
/// Adds those two, --credentials-file and --timeout. The help says that `who` logs in.
void add_member_login(CLI::App& verb, MemberLogin& login, const std::string& who);

}  // namespace fulmar::cli
