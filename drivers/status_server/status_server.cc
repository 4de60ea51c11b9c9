#include "drivers/status_server/status_server.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <httplib.h>
#include <system_error>
#include <thread>
#include <utility>

#include "config/channel_values.h"
#include "drivers/port_owner/port_owner.h"

namespace fulmar::drivers {
namespace {

constexpr std::size_t kThreads = 2;
constexpr std::size_t kRequestBytesMax = 4096;
/// A reader that is slower than that loses its connection, and its thread serves others.
constexpr time_t kPatienceSeconds = 5;

/// Takes as long for each text of this length.
bool is_equal(const std::string& one, const std::string& other) {
    if (one.size() != other.size()) {
        return false;
    }
    unsigned difference = 0;
    for (std::size_t i = 0; i < one.size(); ++i) {
        difference |= static_cast<unsigned char>(one[i]) ^ static_cast<unsigned char>(other[i]);
    }
    return difference == 0;
}

}  // namespace

class StatusServer::Core {
  public:
    Core(const StatusServerOptions& options, Pages pages)
        : token_(options.token), open_path_(options.open_path), pages_(std::move(pages)) {
        server_.new_task_queue = [] { return new httplib::ThreadPool(kThreads); };
        server_.set_payload_max_length(kRequestBytesMax);
        // An open connection occupies a thread, so two browsers would otherwise keep a scrape waiting.
        server_.set_keep_alive_max_count(1);
        server_.set_read_timeout(kPatienceSeconds);
        server_.set_write_timeout(kPatienceSeconds);
        // Two servers may not have one port, as each would get a part of the requests.
        server_.set_socket_options([](socket_t socket) {
            const int yes = 1;
            setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
        });
        server_.Get(".*", [this](const auto& request, auto& response) { answer(request, response); });
    }
    ~Core() {
        if (thread_.joinable()) {
            server_.stop();
            thread_.join();
        }
    }
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

    Status listen(const std::string& host, int port) {
        errno = 0;
        const int bound = port == 0                          ? server_.bind_to_any_port(host)
                          : server_.bind_to_port(host, port) ? port
                                                             : -1;
        if (bound <= 0) {
            const int error = errno;
            const std::string owner =
                error == EADDRINUSE ? port_owner("tcp", static_cast<std::uint16_t>(port)) : "";
            const std::string why =
                (error != 0 ? std::generic_category().message(error) : "the name has no address") +
                (owner.empty() ? "" : " by " + owner);
            return fail(ErrorCode::kGeneric, "cannot listen at " + host + ":" + std::to_string(port) + ": " +
                                                 why + "; choose another address with --http HOST:PORT");
        }
        address_ =
            (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + std::to_string(bound);
        thread_ = std::thread([this] {
            server_.listen_after_bind();
            has_ended_ = true;
        });
        while (!server_.is_running() && !has_ended_) {
            std::this_thread::yield();
        }
        return Done{};
    }
    [[nodiscard]] const std::string& address() const { return address_; }

  private:
    void answer(const httplib::Request& request, httplib::Response& response) const {
        StatusPage page{.status = 404};
        if (!token_.empty() && request.path != open_path_ &&
            !is_equal(request.get_header_value("Authorization"), "Bearer " + token_)) {
            response.set_header("WWW-Authenticate", "Bearer");
            page = {.status = 401, .text = "Send the token as 'Authorization: Bearer TOKEN'.\n"};
        } else if (const auto found = pages_.find(request.path); found != pages_.end()) {
            page = found->second();
        } else {
            page.text = "There are:";
            for (const auto& [path, make] : pages_) {
                page.text += " " + path;
            }
            page.text += "\n";
        }
        response.status = page.status;
        // The library would compress a plain body for a browser with Brotli's slowest setting, which takes
        // seconds for a thousand streams. It sends a provider's bytes as they are.
        const std::size_t length = page.text.size();
        response.set_content_provider(length, page.type.c_str(),
            [text = std::move(page.text)](std::size_t offset, std::size_t count, httplib::DataSink& sink) {
                // A Range header may ask for bytes behind the end.
                return offset < text.size() &&
                       sink.write(text.data() + offset, std::min(count, text.size() - offset));
            });
    }

    const std::string token_;
    const std::string open_path_;
    const Pages pages_;
    httplib::Server server_;
    std::string address_;
    std::atomic<bool> has_ended_ = false;
    std::thread thread_;
};

StatusServer::StatusServer(std::unique_ptr<Core> core) : core_(std::move(core)) {}
StatusServer::~StatusServer() = default;

Result<std::unique_ptr<StatusServer>> StatusServer::start(const StatusServerOptions& options, Pages pages) {
    const bool is_port = options.address.find_first_not_of("0123456789") == std::string::npos;
    const auto read = config::detail::host_port_value((is_port ? "127.0.0.1:" : "") + options.address);
    if (!read) {
        return fail(ErrorCode::kGeneric, "the address '" + options.address + "' " + read.error().message);
    }
    auto core = std::make_unique<Core>(options, std::move(pages));
    FULMAR_TRY_VOID(core->listen(read->host, read->port));
    return std::unique_ptr<StatusServer>(new StatusServer(std::move(core)));
}

const std::string& StatusServer::address() const {
    return core_->address();
}

}  // namespace fulmar::drivers
