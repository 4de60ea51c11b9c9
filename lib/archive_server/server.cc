#include "archive_server/server.h"

#include <algorithm>

#include "archive_server/channels.h"
#include "client/image_assembly.h"
#include "client/link_state.h"

namespace fulmar::archive {
namespace {

constexpr Duration kSpaceInterval = seconds(1);

std::uint64_t seed_of(const Client& client, port::Clock& clock) {
    return static_cast<std::uint64_t>(clock.epoch_ms()) << 20 ^
           static_cast<std::uint64_t>(client.client_id());
}

std::int64_t archive_id_of(const ServerOptions& options, const Client& client) {
    return options.archive_id != -1 ? options.archive_id : client.client_id();
}

}  // namespace

Recording ServerContext::recording_at(std::size_t index) const {
    Recording recording = catalog.catalog().at(index);
    if (const auto found = damaged.find(recording.id);
        found != damaged.end() && recording.stop_position == kNullValue) {
        recording.stop_position = found->second.stop_position;
    }
    return recording;
}

void ServerContext::deny(Asker asker, std::string why) {
    sessions.error(asker, ArchiveErrorCode::kUnauthorisedAction, why);
    report(ErrorCode::kGeneric, std::move(why));
}

Server::Server(ServerOptions options, const ServerPorts& ports, StartUp& start_up)
    : options_(std::move(options)),
      catalog_(*ports.storage, start_up.catalog_file(), start_up.take_catalog(),
          options_.writer.sync != SyncPolicy::kNone),
      sessions_(options_, *ports.client, archive_id_of(options_, *ports.client),
          seed_of(*ports.client, *ports.clock)),
      events_(*ports.client, options_),
      context_{.options = options_,
          .client = *ports.client,
          .storage = *ports.storage,
          .catalog = catalog_,
          .sessions = sessions_,
          .events = events_,
          .clock = *ports.clock,
          .archive_id = archive_id_of(options_, *ports.client),
          .link_mode = client::link_mode(ports.client->counters())},
      recorder_(*ports.recorder_storage),
      replayer_(*ports.replayer_storage),
      recordings_(context_, recorder_),
      replays_(context_, recordings_, replayer_, seed_of(*ports.client, *ports.clock)),
      segments_(context_, recordings_, replays_),
      replications_(context_, recordings_),
      waiting_(context_, recordings_, segments_),
      topics_(
          context_, recordings_, replays_, segments_, static_cast<std::uint64_t>(ports.clock->epoch_ns())),
      requests_(context_, recordings_, replays_, segments_, replications_, waiting_, topics_),
      counters_(*ports.client, options_, context_.archive_id),
      unlisted_recordings_(std::ssize(start_up.unlisted())) {
    // A new recording of such an id would overwrite those segments, or take them for its own after a crash.
    for (const std::int64_t id : start_up.unlisted()) {
        catalog_.catalog().reserve_id(id);
    }
    (void)catalog_.commit();  // what recovery changed
    for (const DamagedRecording& damaged : start_up.damaged()) {
        context_.damaged.emplace(damaged.id, damaged);
    }
    context_.obstacle = [this](std::int64_t recording_id, RecordingUse use) {
        return segments_.obstacle(recording_id, use);
    };
    subscribe(options_.local_control_channel, options_.local_control_stream_id);
    if (options_.control_enabled && !options_.control_channel.empty()) {
        subscribe(options_.control_channel, options_.control_stream_id);
    }
}

Server::~Server() = default;

void Server::subscribe(const std::string& channel, std::int32_t stream_id) {
    SubscriptionHandlers handlers;
    handlers.on_unavailable_image = [this](Image& image) {
        assembler_.remove_session(client::assembly_id(image));
        sessions_.on_image_gone(image.correlation_id());
    };
    if (const Status asked = streams_.emplace_back().ask(context_.client,
            admitting(link_role_name(LinkRole::kReader), channel, context_.has_links()), stream_id,
            std::move(handlers));
        !asked) {
        error_ = asked.error();
    }
}

int Server::poll(Instant now) {
    return poll_conductor(now) + poll_recorder(now) + poll_replayer(now);
}

int Server::poll_conductor(Instant now) {
    context_.now = now;
    int work = context_.client.poll(now);
    work += context_.storage.poll(kCompletionsMax);
    work += catalog_.poll();
    work += poll_streams();
    work += sessions_.poll(now, [this](ControlSession& session) {
        replays_.forget_tokens(session.id());
        topics_.forget_session(session.id());
        if (session.ended_abnormally()) {
            context_.report(ErrorCode::kGeneric, "control session " + std::to_string(session.id()) + " of " +
                                                     session.description() +
                                                     " ended: " + session.end_reason());
        }
    });
    work += recordings_.poll();
    work += replays_.poll();
    work += segments_.poll();
    work += waiting_.poll();
    work += replications_.poll();
    // A topic does not begin on a disk whose space is not known.
    if (const Result<int> polled = space_.is_known ? topics_.poll() : Result<int>(0)) {
        work += *polled;
    } else {
        error_ = error_ ? error_ : polled.error();
    }
    work += events_.poll();
    if (!space_.is_asked && now >= space_.next_time) {
        ask_for_space();
        count_damaged();
    }
    count(now);
    error_ = error_ ? error_ : events_.error();
    if (const auto& error = catalog_.error(); error && !error_) {
        error_ = error;
        context_.report(error->code, error->message);
    }
    if (const auto error = context_.client.terminal_error(); error && !error_) {
        error_ = error;
    }
    return work;
}

void Server::count(Instant now) {
    counters_.conductor.on_cycle(now, options_.cycle_threshold);
    counters_.errors.set(static_cast<std::int64_t>(context_.errors));
    counters_.control_sessions.set(static_cast<std::int64_t>(sessions_.size()));
    counters_.recording_sessions.set(static_cast<std::int64_t>(recordings_.active_count()));
    counters_.replay_sessions.set(static_cast<std::int64_t>(replays_.size()));
    counters_.free_space.set(space_.bytes);
    counters_.damaged_recordings.set(damaged_recordings_);
    counters_.unlisted_recordings.set(unlisted_recordings_);
}

/// A recording that was purged since counts no longer.
void Server::count_damaged() {
    damaged_recordings_ = std::ranges::count_if(context_.damaged,
        [this](const auto& damaged) { return catalog().find(damaged.first) != catalog().size(); });
}

int Server::poll_streams() {
    int work = 0;
    bool all_there = space_.is_known && topics_.is_ready();
    for (client::Requested<Subscription>& stream : streams_) {
        if (const Status looked = stream.look(); !looked) {
            error_ = error_ ? error_ : looked.error();
        }
        if (stream == nullptr) {
            all_there = false;
            continue;
        }
        if (!is_closing_ && topics_.is_ready()) {
            // A session id does not tell who has sent a request: a new image may have that of one that ends.
            for (Image* image : stream->images()) {
                polled_ = image;
                work += image->poll(
                    [&](std::span<const std::byte> fragment, const Header& header) {
                        client::assemble(assembler_, *image, fragment, header);
                    },
                    kFragmentsMax);
            }
        }
    }
    if (!has_counters_ && counters_.poll()) {
        has_counters_ = true;
        recorder_.set_counters(counters_, options_.cycle_threshold);
        replayer_.set_counters(counters_, options_.cycle_threshold);
    }
    is_ready_ =
        all_there && has_counters_ && events_.is_ready() && !error_ && (is_ready_ || catalog_.is_idle());
    return work;
}

void Server::ask_for_space() {
    port::StorageRequest request{.op = port::StorageRequest::Op::kFreeSpace};
    space_.is_asked = context_.storage.submit(space_, request);
    space_.next_time = context_.now + kSpaceInterval;
}

void Server::Space::on_storage(port::StorageCompletion& completion) {
    is_asked = false;
    is_known = true;
    bytes = completion.ok() ? static_cast<std::int64_t>(std::min<std::uint64_t>(completion.value, INT64_MAX))
                            : kNullValue;
    if (completion.ok()) {
        server_.recordings_.set_free_space(completion.value);
    }
}

void Server::close() {
    is_closing_ = true;
    waiting_.clear();
    topics_.close();
    replications_.stop_all();
    recordings_.stop_all();
    replays_.stop_all_quietly(kNullValue);
}

bool Server::is_closed() const {
    return is_closing_ && recordings_.subscribers().empty() && replays_.size() == 0 && segments_.is_idle() &&
           replications_.is_idle() && (topics_.is_idle() || error_) && catalog_.is_idle() && !space_.is_asked;
}

std::vector<std::string> Server::control_addresses() const {
    std::vector<std::string> addresses;
    for (const client::Requested<Subscription>& stream : streams_) {
        if (stream != nullptr) {
            for (std::string& address : stream->local_socket_addresses()) {
                addresses.push_back(std::move(address));
            }
        }
    }
    return addresses;
}

}  // namespace fulmar::archive
