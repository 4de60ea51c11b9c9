// Clients send their version when they connect, and a world's hash covers every packet. This text replaces
// the library's, which names the commit, so that the hashes of two commits can be compared.
#include "client/heartbeat.h"

namespace fulmar::client {

std::string version_text() {
    return "version=simulated";
}

}  // namespace fulmar::client
