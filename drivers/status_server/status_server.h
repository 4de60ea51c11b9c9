/// Serves the pages of a process over HTTP. They are read only: it answers GET and HEAD.
/// threads: pages are made on two threads of the server's own.
/// bounds: see Connections. At most 16 requests wait for a page, and a further one is refused at once.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "drivers/status_server/http_text.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

struct StatusServerOptions {
    std::string address;  ///< host:port, or a port on loopback. Port 0 is any that is free.
    std::string token;    ///< what readers have to send as `Authorization: Bearer TOKEN`; empty: nothing
    /// These pages need no token and wait for no other page, so they have to be quick to make. A reader
    /// without the token learns that one has failed, but not why.
    std::set<std::string> open_paths{};
};

class StatusServer {
  public:
    /// By path, such as `/metrics`.
    using Pages = std::map<std::string, std::function<StatusPage()>>;

    /// errors: kGeneric, one line: the text is no address, or another process listens there.
    [[nodiscard]] static Result<std::unique_ptr<StatusServer>> start(
        const StatusServerOptions& options, Pages pages);
    ~StatusServer();
    StatusServer(const StatusServer&) = delete;
    StatusServer& operator=(const StatusServer&) = delete;

    /// Where it answers, such as `127.0.0.1:9464`.
    [[nodiscard]] const std::string& address() const { return address_; }

  private:
    class Core;
    StatusServer(std::string address, std::unique_ptr<Core> core);

    const std::string address_;
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar::drivers
