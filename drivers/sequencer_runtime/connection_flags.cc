#include "drivers/sequencer_runtime/connection_flags.h"

#include <array>
#include <string_view>
#include <utility>

#include "drivers/secret_file/credentials.h"

namespace fulmar::drivers {
namespace {

struct ConnectionFlag {
    std::string_view name;
    std::optional<std::string> ConnectionFlags::*value;
    const char* help;
};
constexpr std::array kConnectionFlags{
    ConnectionFlag{"--cluster", &ConnectionFlags::cluster,
        "The cluster file, which has the members, the login and the driver (default: FULMAR_CLUSTER, or that of `fulmar dev`)"},
    ConnectionFlag{"--members", &ConnectionFlags::members,
        "The sequencer's members, in place of a cluster file: 0=host:port,1=host:port,..."},
    ConnectionFlag{"--dir", &ConnectionFlags::dir,
        "The driver's directory (default: the cluster file's, FULMAR_DIR, AERON_DIR, or the user's)"},
    ConnectionFlag{"--channel", &ConnectionFlags::channel,
        "Where members can reach this program (default: aeron:udp?endpoint=ADDRESS:0 with the address that reaches them)"},
    ConnectionFlag{"--credentials-file", &ConnectionFlags::credentials_file,
        "The login for the members: one line of PRINCIPAL SECRET [RESPONSE TO A CHALLENGE]"},
};

}  // namespace

void ConnectionFlags::add_to(Flags& command) {
    for (const ConnectionFlag& flag : kConnectionFlags) {
        command.add_option(std::string(flag.name), this->*flag.value, flag.help);
    }
}

Result<std::vector<std::string>> ConnectionFlags::take_from(
    int argc, char** argv, std::vector<OwnFlag> further) {
    for (const ConnectionFlag& flag : kConnectionFlags) {
        further.push_back({flag.name, &(this->*flag.value)});
    }
    return take_own_flags(argc, argv, further,
        "this gateway finds its cluster by --cluster FILE, by FULMAR_CLUSTER, or in the folder of `fulmar dev`; "
        "it also takes --members, --dir, --channel and --credentials-file, as a replica does, and "
        "--fulmar-port, --fulmar-cpu and --fulmar-idle for a driver on its own thread");
}

Status ConnectionFlags::find() {
    FULMAR_TRY(found, find_cluster_file({cluster, members.has_value(), dir.has_value()}));
    file = std::move(found);
    if (!file && !members) {
        return Unexpected{no_cluster()};
    }
    return sealing().check_variable();
}

Status ConnectionFlags::apply(ClientOptions& driver, SequencerOptions& sequencer) const {
    const ClusterFile named = file.value_or(ClusterFile{});
    sequencer.members = members.value_or(named.members);
    sequencer.channel = channel.value_or(sequencer.channel);
    driver.dir = dir.value_or(named.driver_dir.empty() ? driver.dir : named.driver_dir);
    if (credentials_file || !named.credentials_file.empty()) {
        FULMAR_TRY(credentials, read_credentials(credentials_file.value_or(named.credentials_file)));
        sequencer.credentials = std::move(credentials);
    }
    return Done{};
}

}  // namespace fulmar::drivers
