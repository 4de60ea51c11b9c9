/// The options by which a verb reaches the members of a cluster or a sequencer, and logs in.
#pragma once

#include <string>
#include <vector>

#include "apps/fulmar/command.h"
#include "fulmar/client.h"
#include "fulmar/cluster/options.h"

namespace fulmar::cli {

struct MemberAddresses {
    std::string members;
    std::string channel;  ///< It is empty unless --channel is given.

    /// Returns --channel, or else the channel from which this client reaches the members.
    [[nodiscard]] Result<std::string> own_channel(Client& client) const;
};

[[nodiscard]] Duration timeout_of(double timeout_s);

struct MemberLogin {
    MemberAddresses addresses;
    std::string credentials_file;
    double timeout_s = 10;

    [[nodiscard]] Duration timeout() const { return timeout_of(timeout_s); }
    /// Returns the options by which another command reaches the same members with the same login.
    [[nodiscard]] std::vector<std::string> as_options() const;
    /// errors: the file of credentials cannot be read, or there is no route to the members.
    [[nodiscard]] Result<ClusterClientOptions> session_options(Client& client, std::string client_name) const;
};

/// Adds --members and --channel.
void add_member_addresses(CLI::App& verb, MemberAddresses& addresses);
/// Adds those two, --credentials-file and --timeout. The help says that `who` logs in.
void add_member_login(CLI::App& verb, MemberLogin& login, const std::string& who);

}  // namespace fulmar::cli
