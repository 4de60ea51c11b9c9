#include "apps/fulmar/cluster/member_options.h"

#include <algorithm>
#include <utility>

#include "apps/fulmar/cluster_option.h"
#include "config/aliases.h"
#include "drivers/client_runtime/route_search.h"
#include "drivers/flags/number_flags.h"
#include "drivers/secret_file/credentials.h"

namespace fulmar::cli {

Result<std::string> MemberAddresses::own_channel(Client& client) const {
    return channel.empty() ? drivers::channel_for_members(client, members) : Result<std::string>(channel);
}

Duration timeout_of(double timeout_s) {
    constexpr double kYear = 365.0 * 24 * 3600;
    return nanoseconds(static_cast<std::int64_t>(std::min(timeout_s, kYear) * 1e9));
}

std::vector<std::string> MemberLogin::as_options() const {
    const drivers::ClusterFile* file = cluster_in_use();
    std::vector<std::string> options{"--members", addresses.members};
    if (file != nullptr && file->members == addresses.members && file->credentials_file == credentials_file) {
        options = {"--cluster", file->path};
    } else if (!credentials_file.empty()) {
        options.insert(options.end(), {"--credentials-file", credentials_file});
    }
    if (!addresses.channel.empty()) {
        options.insert(options.end(), {"--channel", addresses.channel});
    }
    return options;
}

Result<ClusterClientOptions> MemberLogin::session_options(Client& client, std::string client_name) const {
    ClusterClientOptions session;
    session.ingress_endpoints = addresses.members;
    session.ingress_channel += "?alias=" + std::string(config::kServiceAlias);
    FULMAR_TRY(channel, addresses.own_channel(client));
    session.egress_channel = std::move(channel);
    session.message_timeout = timeout();
    session.client_name = std::move(client_name);
    if (!credentials_file.empty()) {
        FULMAR_TRY(credentials, drivers::read_credentials(credentials_file));
        session.credentials = std::move(credentials);
    }
    return session;
}

void add_member_addresses(CLI::App& verb, MemberAddresses& addresses) {
    verb.add_option("--members", addresses.members, "the members' addresses: 0=host:port,1=host:port,...")
        ->required();
    verb.add_option("--channel", addresses.channel,
            "where members can reach this program; by default, the address from which it reaches them")
        ->needs("--members");
}

void add_member_login(CLI::App& verb, MemberLogin& login, const std::string& who) {
    add_member_addresses(verb, login.addresses);
    verb.add_option("--credentials-file", login.credentials_file,
            "log in as " + who + "; the file has one line of PRINCIPAL SECRET [RESPONSE TO A CHALLENGE]")
        ->needs("--members");
    drivers::add_time(verb, "--timeout", login.timeout_s, "seconds to wait for the answer")
        ->capture_default_str()
        ->check(drivers::positive());
}

}  // namespace fulmar::cli
