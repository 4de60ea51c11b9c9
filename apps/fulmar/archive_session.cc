#include "apps/fulmar/archive_session.h"

#include <cstdio>
#include <cstdlib>
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <unistd.h>
#include <utility>

#include "apps/fulmar/stream_options.h"
#include "config/channel_uri.h"
#include "drivers/client_runtime/route_search.h"
#include "drivers/flags/number_flags.h"
#include "drivers/secret_file/credentials.h"
#include "fulmar/route.h"

namespace fulmar::cli {

namespace {

constexpr Duration kProgressInterval = seconds(1);

/// Connecting reports what is wrong with the archive's channel, so this function does not.
std::string channel_for_archive(Client& client, const std::string& control_channel) {
    const auto uri = config::ChannelUri::parse(control_channel);
    if (uri && uri->media() == config::Media::kIpc) {
        return "aeron:ipc";
    }
    if (const auto endpoint = uri ? uri->find("endpoint") : std::nullopt) {
        if (auto channel = drivers::channel_for_members(client, *endpoint)) {
            return *std::move(channel);
        }
    }
    return std::string(kLocalChannel);
}

}  // namespace

void add_archive_address(CLI::App& verb, ArchiveServer& server) {
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing here changes the environment
    const char* named = std::getenv("AERON_ARCHIVE_CONTROL_CHANNEL");
    server.control_channel = named != nullptr ? named : "aeron:ipc";
    verb.add_option("--archive", server.control_channel,
            "where the archive takes requests (AERON_ARCHIVE_CONTROL_CHANNEL)")
        ->capture_default_str();
    verb.add_option("--archive-stream", server.control_stream, "its stream")->capture_default_str();
    verb.add_option("--response-channel", server.response_channel,
        "where it sends responses [aeron:ipc, or a free port of the address that reaches the archive]");
    verb.add_option("--credentials-file", server.credentials_file,
        "file with the credentials: one line of PRINCIPAL SECRET [RESPONSE TO A CHALLENGE]");
}

void add_server_options(CLI::App& verb, ArchiveServer& server) {
    add_common(verb, server.common);
    add_archive_address(verb, server);
    drivers::add_time(verb, "--timeout", server.timeout_s, "seconds to wait for the archive's answers")
        ->capture_default_str()
        ->check(drivers::positive());
}

Result<ArchiveClientOptions> client_options(const ArchiveServer& server, std::string_view verb) {
    ArchiveClientOptions options;
    if (!server.credentials_file.empty()) {
        FULMAR_TRY(read, drivers::read_credentials(server.credentials_file));
        options.credentials = std::move(read);
    }
    options.control_request_channel = server.control_channel;
    options.control_request_stream_id = server.control_stream;
    options.control_response_channel = server.response_channel;
    options.message_timeout = nanoseconds(static_cast<std::int64_t>(server.timeout_s * 1e9));
    options.client_name = fmt::format("fulmar-{}", verb);
    return options;
}

Result<ArchiveSession> ArchiveSession::open(const ArchiveServer& server, std::string_view verb) {
    ArchiveSession session;
    FULMAR_TRY(options, client_options(server, verb));
    Common common = server.common;
    common.driver_timeout_s = std::min(common.driver_timeout_s, server.timeout_s);
    FULMAR_TRY(client, connect(common, verb));
    session.client_ = std::move(client);
    session.heard_ = std::make_unique<Heard>();
    session.own_channel_ = channel_for_archive(*session.client_, server.control_channel);
    if (server.response_channel.empty()) {
        options.control_response_channel = session.own_channel_;
    }
    options.on_signal = [heard = session.heard_.get()](
                            const RecordingSignalEvent& event) { heard->signals.push_back(event); };
    options.on_error = [heard = session.heard_.get()](const ArchiveError& error) {
        if (!heard->error) {
            heard->error = error;
        }
    };
    FULMAR_TRY(connecting, ArchiveClient::async_connect(*session.client_, std::move(options)));
    session.waiter_ = std::make_unique<Waiter>(*session.client_);
    while (session.archive_ == nullptr) {
        FULMAR_TRY(archive, connecting->poll());
        session.archive_ = std::move(archive);
        if (session.archive_ == nullptr && !await_news(*session.waiter_)) {
            return fail(
                ErrorCode::kGeneric, fmt::format("interrupted while waiting for {}", connecting->step()));
        }
    }
    return session;
}

Status ArchiveSession::poll() {
    if (archive_->poll() == 0) {
        const Instant now = client_->now();
        (void)await_news(*waiter_, archive_->next_due(now) - now);
    }
    FULMAR_TRY_VOID(check_client(*client_));
    if (heard_->error) {
        return Unexpected{*std::exchange(heard_->error, std::nullopt)};
    }
    return Done{};
}

std::vector<RecordingSignalEvent> ArchiveSession::take_signals() {
    return std::exchange(heard_->signals, {});
}

Progress::Progress(bool json) : json_(json), is_terminal_(::isatty(STDOUT_FILENO) != 0) {}

bool Progress::is_due(Instant now) {
    if ((!json_ && !is_terminal_) || now < next_) {
        return false;
    }
    next_ = now + kProgressInterval;
    return true;
}

void Progress::show(std::int64_t recording_id, std::int64_t position) {
    if (json_) {
        print_json({{"event", "progress"}, {"recording_id", recording_id}, {"position", position}});
        return;
    }
    fmt::print("\rrecording {}: at {}", recording_id, position);
    std::fflush(stdout);
    is_shown_ = true;
}

void Progress::clear() {
    if (std::exchange(is_shown_, false)) {
        fmt::print("\r\033[K");
    }
}

}  // namespace fulmar::cli
