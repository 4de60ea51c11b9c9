#include "apps/fulmar/stream_options.h"

#include <cmath>
#include <fmt/format.h>
#include <unistd.h>

#include "apps/fulmar/cluster_option.h"
#include "apps/watch/driver_view.h"
#include "client/driver_advice.h"
#include "config/advice.h"
#include "connecting/links.h"
#include "drivers/client_runtime/private_driver.h"
#include "drivers/flags/number_flags.h"
#include "drivers/memory_map/file_memory_map.h"
#include "drivers/secure_dir/secure_folder.h"

namespace fulmar::cli {

void add_stream_options(CLI::App& verb, StreamOptions& options) {
    add_common(verb, options.common);
    verb.add_option("--channel", options.channel, "channel URI")->capture_default_str();
    verb.add_option("--stream", options.stream, "stream id")->capture_default_str();
}

void add_reply_options(CLI::App& verb, StreamOptions& options) {
    verb.add_option("--reply-channel", options.reply_channel, "where the answers come back")
        ->capture_default_str();
    verb.add_option("--reply-stream", options.reply_stream, "stream id of the answers")
        ->capture_default_str();
}

void add_timeout_option(CLI::App& verb, StreamOptions& options, const char* what) {
    drivers::add_time(verb, "--timeout", options.timeout_s, what)
        ->capture_default_str()
        ->check(drivers::positive());
}

void add_destination_option(CLI::App& verb, StreamOptions& options, const char* what) {
    verb.add_option("--destination", options.destinations, what)
        ->type_name("CHANNEL")
        ->allow_extra_args(false);
}

namespace {

/// As long as a client of the library waits.

/// Why there is none to attach to. errors: kResourceTemporarilyUnavailable where one may yet start.
Status check_driver(const std::string& dir) {
    FULMAR_TRY(driver, watch::DriverView::open(dir));
    if (driver.heartbeat_age_ms() < 0) {
        return fail(ErrorCode::kResourceTemporarilyUnavailable,
            fmt::format("the driver in {} has shut down; {}", dir, watch::how_to_start_driver(dir)));
    }
    return Done{};
}

/// One that was started a moment before us needs a moment. Who forgot it reads so at once on a terminal.
Status await_driver(const Common& common, std::string_view verb) {
    Status found = check_driver(common.dir);
    const auto may_start = [&found] {
        return !found && found.error().code == ErrorCode::kResourceTemporarilyUnavailable;
    };
    if (!may_start()) {
        return found;
    }
    if (::isatty(STDERR_FILENO) != 0) {
        fmt::print(stderr, "fulmar {}: {}; waiting for it up to {} s\n", verb, found.error().message,
            common.driver_timeout_s);
    }
    (void)wait_for(
        [&] {
            found = check_driver(common.dir);
            return !may_start();
        },
        common.driver_timeout_s);
    return found;
}

/// Whether an error about this directory ends with the advice to start a fulmard (client/driver_advice.h).
bool needs_fulmard(const std::string& dir) {
    drivers::FileMemoryMap files;
    const std::string cnc = fmt::format("{}/{}", dir, layout::kCncFileName);
    if (files.exists(fmt::format("{}/{}", dir, client::kMembersFileName))) {
        return false;
    }
    if (!files.exists(cnc)) {
        return true;
    }
    const bool may_use = ::access(cnc.c_str(), R_OK | W_OK) == 0;
    const auto driver = watch::DriverView::open(dir);
    if (!driver) {
        return may_use && driver.error().code != ErrorCode::kResourceTemporarilyUnavailable;
    }
    return driver->heartbeat_age_ms() < 0 ||
           (may_use && driver->heartbeat_age_ms() > watch::kDriverSilenceMax);
}

}  // namespace

Result<std::unique_ptr<Client>> connect_for_ipc(const Common& common, std::string_view verb) {
    FULMAR_TRY_VOID(await_driver(common, verb));
    ClientOptions client;
    client.dir = common.dir;
    client.name = fmt::format("fulmar-{}", verb);
    // A channel key that has no effect is named, and the command goes on.
    client.on_error = [name = std::string(verb)](const Error& error) {
        if (error.code == ErrorCode::kInvalidChannel) {
            (void)report(name, error);
        }
    };
    return Client::connect(std::move(client));
}

Result<std::unique_ptr<Client>> connect(const Common& common, std::string_view verb) {
    const auto sealing = drivers::Sealing::of(cluster_in_use());
    auto connected = connect_for_ipc(common, verb);
    if (!connected && !sealing.dir.empty() && needs_fulmard(common.dir)) {
        return fail(connected.error().code,
            connected.error().message + " --secure-dir " + config::shell_word(sealing.dir));
    }
    FULMAR_TRY(client, std::move(connected));
    FULMAR_TRY_VOID(sealing.check(*client));
    if (common.dir == default_directory() && !drivers::is_suitable_driver(common.dir, sealing)) {
        FULMAR_TRY_VOID(drivers::read_secure_folder(sealing.dir));
        return fail(ErrorCode::kGeneric,
            fmt::format("the driver in {} runs as {}, and not with the certificate in {}: start another with "
                        "`fulmard --dir DIR --secure-dir {}`, and give that --dir here",
                common.dir, client::own_link_name(client->counters()), sealing.dir, sealing.dir));
    }
    return client;
}

std::string refusal_or(const Client& client, double waited_s, std::string advice) {
    const std::string refusal =
        connecting::refusal_during(client, milliseconds(std::llround(waited_s * 1000)));
    return refusal.empty() ? "; " + std::move(advice) : refusal;
}

Status offer_all(ExclusivePublication& publication, std::span<const std::byte> bytes) {
    for (;;) {
        const OfferResult result = publication.offer(bytes);
        if (result) {
            return Done{};
        }
        if (result.is_not_connected()) {
            return fail(ErrorCode::kGeneric,
                "the subscriber is gone or cannot be reached, and may lack the last messages");
        }
        if (result.is_bad_length()) {
            return fail(ErrorCode::kGeneric,
                fmt::format("a message of {} bytes has a bad length, since this channel takes {}: split it",
                    bytes.size(), publication.max_message_length()));
        }
        if (!result.is_worth_retrying()) {
            return fail(ErrorCode::kGeneric,
                fmt::format("a message of {} bytes was not taken: {}", bytes.size(), result.to_string()));
        }
        if (stop_requested()) {
            return fail(ErrorCode::kGeneric, "interrupted");
        }
    }
}

bool await_news(Waiter& waiter, Duration at_most) {
    waiter.idle(0, waiter.now() + at_most);
    return !stop_requested();
}

Status check_client(const Client& client) {
    if (const auto error = client.terminal_error()) {
        return Unexpected{*error};
    }
    return Done{};
}

}  // namespace fulmar::cli
