/// Pages of a process over HTTP, for those who watch it. They are read only: GET and HEAD alone are answered.
/// threads: pages are made on threads of the server's own, several at a time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "fulmar/result.h"

namespace fulmar::drivers {

struct StatusPage {
    int status = 200;
    std::string type = "text/plain; charset=utf-8";
    std::string text;
};

struct StatusServerOptions {
    std::string address;      ///< host:port, or a port on loopback. Port 0 is any that is free.
    std::string token;        ///< what readers have to send as `Authorization: Bearer TOKEN`; empty: nothing
    std::string open_path{};  ///< that of a page which everybody may read, as there is nothing in it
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
    [[nodiscard]] const std::string& address() const;

  private:
    class Core;
    explicit StatusServer(std::unique_ptr<Core> core);

    std::unique_ptr<Core> core_;
};

}  // namespace fulmar::drivers
