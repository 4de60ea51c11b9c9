/// Serves the pages of a process over HTTP, or with a `secure-dir` over TLS. They are read only: it answers
/// GET and HEAD.
/// threads: pages are made on two threads of the server's own.
/// bounds: see Connections. At most 16 requests wait for a page, and a further one is refused at once.
#pragma once

#include <concepts>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "drivers/status_server/http_text.h"
#include "fulmar/result.h"

namespace fulmar::drivers {

struct PageSecurity {
    /// It has the certificate, and the file `token`, which readers need unless the address is on loopback.
    /// Empty: there is no TLS.
    std::string secure_dir{};
    /// Plain requests are answered too, so that readers can change over.
    bool takes_plain = true;

    bool operator==(const PageSecurity&) const = default;
};

struct StatusServerOptions {
    std::string address;  ///< host:port, or a port on loopback. Port 0 is any that is free.
    /// Readers send it as `Authorization: Bearer TOKEN`.
    /// A server off loopback that has no token serves only `open_paths`.
    std::string token;
    /// These pages need no token and wait for no other page, so they have to be quick to make. A reader
    /// without the token learns that one has failed, but not why.
    std::set<std::string> open_paths{};
    PageSecurity security{};
    std::function<void(const std::string&)> on_warning{};  ///< on any thread
};

/// errors: kGeneric, one line: the file cannot be read, others can read it, or it has not exactly one word.
[[nodiscard]] Result<std::string> read_token_file(const std::string& path);

/// What a page may know of its request. See HttpRequest.
struct PageRequest {
    std::string query{};
    std::string host{};
    bool is_trusted = false;  ///< The reader has the token, or needs none.
};

/// A function that makes a page. It takes the PageRequest, or nothing.
struct PageMaker {
    PageMaker() = default;
    template <std::invocable<const PageRequest&> Function>
    PageMaker(Function function) : make(std::move(function)) {}  // NOLINT(*-explicit-*)
    template <std::invocable Function>
    PageMaker(Function function)  // NOLINT(*-explicit-*)
        : make([plain = std::move(function)](const PageRequest&) { return plain(); }) {}

    std::function<StatusPage(const PageRequest&)> make;
};

class StatusServer {
  public:
    /// By path, such as `/metrics`.
    using Pages = std::map<std::string, PageMaker>;

    /// errors: kGeneric, one line: the text is no address, another process listens there, or the certificate
    /// cannot be used.
    [[nodiscard]] static Result<std::unique_ptr<StatusServer>> start(
        const StatusServerOptions& options, Pages pages);
    ~StatusServer();
    StatusServer(const StatusServer&) = delete;
    StatusServer& operator=(const StatusServer&) = delete;

    /// Where it answers, such as `http://127.0.0.1:9464`.
    [[nodiscard]] const std::string& url() const { return url_; }

  private:
    class Core;
    StatusServer(std::string url, std::unique_ptr<Core> core);

    const std::string url_;
    std::unique_ptr<Core> core_;
};

}  // namespace fulmar::drivers
