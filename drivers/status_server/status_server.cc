#include "drivers/status_server/status_server.h"

#include <condition_variable>
#include <deque>
#include <exception>
#include <mutex>
#include <stop_token>
#include <thread>
#include <utility>

#include "base/text_encoding.h"
#include "config/channel_values.h"
#include "drivers/secret_file/secret_file.h"
#include "drivers/status_server/connections.h"
#include "drivers/workers/start_thread.h"

namespace fulmar::drivers {
namespace {

constexpr std::size_t kWaitingMax = 16;
static_assert(
    kWaitingMax < Connections::kOpenMax, "a probe must always find a connection that it may replace");

constexpr const char* kNoToken =
    "the pages need a token off loopback, so name a file with one word by --http-token-file, or by the tool's "
    "--token-file; see \"The page needs a token\" in CHANGELOG.md";

/// Takes the same time for all texts of one length.
bool is_equal(std::string_view one, std::string_view other) {
    if (one.size() != other.size()) {
        return false;
    }
    unsigned difference = 0;
    for (std::size_t i = 0; i < one.size(); ++i) {
        difference |= static_cast<unsigned char>(one[i]) ^ static_cast<unsigned char>(other[i]);
    }
    return difference == 0;
}

/// A page that fails must not end the daemon that serves it.
StatusPage make_page(const PageMaker& maker, const PageRequest& request) {
    try {
        return maker.make(request);
    } catch (const std::exception& error) {
        return {.status = 500, .text = std::string("The page could not be made: ") + error.what() + "\n"};
    }
}

}  // namespace

class StatusServer::Core {
  public:
    Core(StatusServerOptions options, Pages pages, std::unique_ptr<Connections> connections,
        std::unique_ptr<FolderSecrets> secrets)
        : options_(std::move(options)),
          pages_(std::move(pages)),
          connections_(std::move(connections)),
          secrets_(std::move(secrets)),
          is_loopback_(connections_->is_loopback()),
          page_thread_(start_thread<std::jthread>([this](const std::stop_token& stop) { make_pages(stop); })),
          socket_thread_(start_thread<std::jthread>(
              [this] { connections_->run(std::bind_front(&Core::on_request, this), secrets_.get()); })) {}
    ~Core() { connections_->stop(); }
    Core(const Core&) = delete;
    Core& operator=(const Core&) = delete;

  private:
    struct Job {
        Connections::Id connection = 0;
        const PageMaker* maker = nullptr;
        PageRequest request{};
        bool has_body = true;
    };

    std::optional<std::string> on_request(Connections::Id connection, std::string_view text, bool is_tls) {
        const auto request = parse_request(text);
        if (!request) {
            return http_answer({.status = 400, .text = request.error().message + "\n"});
        }
        const auto page = page_for(connection, *request, is_tls);
        return page ? std::optional(http_answer(*page, request->method != "HEAD")) : std::nullopt;
    }

    /// A foreign site can give its own name the address of loopback, and a browser then lets it read the
    /// pages.
    [[nodiscard]] bool is_own(std::string_view host) const {
        const std::string_view address = options_.address;
        return host.empty() || is_loopback_host(host) ||
               host.substr(0, host.rfind(':')) == address.substr(0, address.rfind(':'));
    }

    /// Returns nothing if the other thread will make the page.
    std::optional<StatusPage> page_for(Connections::Id connection, const HttpRequest& request, bool is_tls) {
        if (!is_tls && secrets_ != nullptr && !options_.security.takes_plain) {
            return StatusPage{.status = 400, .text = "This port serves only TLS. Use https://.\n"};
        }
        if (request.method != "GET" && request.method != "HEAD") {
            return StatusPage{.status = 405, .text = "These pages are read only. Use GET.\n"};
        }
        const bool uses_folder = secrets_ != nullptr && !is_loopback_ && options_.token.empty();
        const std::string token = uses_folder ? secrets_->token() : options_.token;
        const bool is_trusted =
            token.empty() ? is_loopback_ && (is_tls || is_own(request.host)) : is_equal(request.token, token);
        const auto found = pages_.find(std::string(request.path));
        const PageRequest asked{
            .query = std::string(request.query), .host = std::string(request.host), .is_trusted = is_trusted};
        if (found != pages_.end() && options_.open_paths.contains(found->first)) {
            StatusPage page = make_page(found->second, asked);
            if (page.status != 200 && !is_trusted) {
                page.text = "Send the token to read the reason.\n";
            }
            return page;
        }
        if (!is_trusted && token.empty() && is_loopback_) {
            return StatusPage{.status = 403,
                .text =
                    "Without a token, the pages answer only as localhost: use that name, or set "
                    "http-token-file; see \"The page needs a token\" in CHANGELOG.md\n"};
        }
        if (!is_trusted && token.empty()) {
            return StatusPage{.status = 401,
                .text = uses_folder
                            ? "This server has no token yet. Write the file `token` in its secure-dir.\n"
                            : std::string("Only the probes answer: ") + kNoToken + "\n"};
        }
        if (!is_trusted) {
            return StatusPage{.status = 401,
                .text =
                    "Send the token as 'Authorization: Bearer TOKEN'; see \"The page needs a token\" in CHANGELOG.md\n"};
        }
        if (found == pages_.end()) {
            std::string paths;
            for (const auto& [path, maker] : pages_) {
                paths += " " + path;
            }
            return StatusPage{.status = 404, .text = "There are:" + paths + "\n"};
        }
        const std::lock_guard lock(mutex_);
        if (jobs_.size() == kWaitingMax) {
            return StatusPage{.status = 503, .text = "Too many readers wait for a page. Try again.\n"};
        }
        jobs_.push_back({connection, &found->second, asked, request.method != "HEAD"});
        has_jobs_.notify_one();
        return std::nullopt;
    }

    void make_pages(const std::stop_token& stop) {
        std::unique_lock lock(mutex_);
        while (has_jobs_.wait(lock, stop, [this] { return !jobs_.empty(); }) && !stop.stop_requested()) {
            const Job job = std::move(jobs_.front());
            jobs_.pop_front();
            lock.unlock();
            connections_->answer(
                job.connection, http_answer(make_page(*job.maker, job.request), job.has_body));
            lock.lock();
        }
    }

    const StatusServerOptions options_;
    const Pages pages_;
    const std::unique_ptr<Connections> connections_;
    const std::unique_ptr<FolderSecrets> secrets_;  // null: there is no TLS
    const bool is_loopback_;
    std::mutex mutex_;
    std::condition_variable_any has_jobs_;
    std::deque<Job> jobs_;
    // The threads come last, so that they end before anything that they use.
    std::jthread page_thread_;
    std::jthread socket_thread_;
};

Result<std::string> read_token_file(const std::string& path) {
    FULMAR_TRY(bytes, read_key_file(path, Readers::kOwnerAndGroup));
    FULMAR_TRY(text, base::marked_to_utf8(bytes));
    constexpr std::string_view kBlank = " \t\r\n";
    const std::size_t begin = text.find_first_not_of(kBlank);
    if (begin == std::string::npos) {
        return fail(ErrorCode::kGeneric, path + " is empty; write a token into it: one word");
    }
    const std::size_t end = text.find_first_of(kBlank, begin);
    if (text.find_first_not_of(kBlank, end) != std::string::npos) {
        return fail(ErrorCode::kGeneric, path + " has more than one word; a token must be a single word");
    }
    return text.substr(begin, end - begin);
}

StatusServer::StatusServer(std::string url, std::unique_ptr<Core> core)
    : url_(std::move(url)), core_(std::move(core)) {}
StatusServer::~StatusServer() = default;

Result<std::unique_ptr<StatusServer>> StatusServer::start(const StatusServerOptions& options, Pages pages) {
    const bool is_port = options.address.find_first_not_of("0123456789") == std::string::npos;
    const auto read = config::detail::host_port_value((is_port ? "127.0.0.1:" : "") + options.address);
    if (!read) {
        return fail(ErrorCode::kGeneric, "the address '" + options.address + "' " + read.error().message);
    }
    const std::string host = read->host.find(':') == std::string::npos ? read->host : "[" + read->host + "]";
    auto connections = Connections::listen(read->host, read->port);
    if (!connections) {
        return fail(ErrorCode::kGeneric, "cannot listen at " + host + ":" + std::to_string(read->port) +
                                             ": " + connections.error().message +
                                             "; choose another address with --http HOST:PORT");
    }
    std::unique_ptr<FolderSecrets> secrets;
    const bool needs_token = options.token.empty() && !(*connections)->is_loopback();
    if (const std::string& dir = options.security.secure_dir; !dir.empty()) {
        auto watched = FolderSecrets::watch({dir, needs_token, options.on_warning});
        if (!watched) {
            return fail(ErrorCode::kGeneric, "--http cannot serve TLS: " + watched.error().message);
        }
        secrets = *std::move(watched);
    } else if (needs_token && options.on_warning) {
        options.on_warning(std::string("only the probes answer: ") + kNoToken);
    }
    std::string url =
        (secrets != nullptr ? "https://" : "http://") + host + ":" + std::to_string((*connections)->port());
    return std::unique_ptr<StatusServer>(new StatusServer(std::move(url),
        std::make_unique<Core>(options, std::move(pages), std::move(*connections), std::move(secrets))));
}

}  // namespace fulmar::drivers
