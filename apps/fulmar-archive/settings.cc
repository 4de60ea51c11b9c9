#include "apps/fulmar-archive/settings.h"

#include <algorithm>
#include <array>
#include <utility>

#include "apps/fulmar-archive/topic_settings.h"
#include "config/channel_uri.h"
#include "config/duration.h"
#include "drivers/memory_map/user_path.h"
#include "fulmar/client.h"
#include "pmd_glue/polling_core.h"
#include "wire/frame.h"

namespace fulmar::archived {
namespace {

using archive::ServerOptions;
using archive::SyncPolicy;
using config::Bytes;
using config::Count;
using config::Maybe;
using config::SettingLayer;
using config::SettingTable;
using config::Switch;
using config::Text;
using config::Time;
using config::Word;
using config::Words;
using drivers::ArchiveOptions;
using drivers::UserPath;
using Engine = drivers::FileStorage::Engine;
using Threading = ArchiveOptions::Threading;
using Shape = config::LengthShape;

constexpr std::int64_t kKib = 1024;
constexpr std::int64_t kGib = 1024 * 1024 * kKib;

constexpr std::string_view kWithTime = "interval:";

constexpr Count kStreamId{INT32_MIN, INT32_MAX};
constexpr Count kSessions{0, 10'000};
constexpr Time kTimeout{nanoseconds(1), config::kTimeMax};
constexpr Bytes kTerm{wire::kTermLengthMin, wire::kTermLengthMax, Shape::kPowerOfTwo};

constexpr std::array kThreadingWords{Word<Threading>{"dedicated", Threading::kDedicated},
    Word<Threading>{"shared", Threading::kShared}, Word<Threading>{"inline", Threading::kInline},
    Word<Threading>{"invoker", Threading::kInline}};

constexpr std::array kEngineWords{Word<Engine>{"auto", Engine::kBest},
    Word<Engine>{"io_uring", Engine::kUring}, Word<Engine>{"pwritev", Engine::kCalls}};

constexpr std::array kChecksumWords{Word<bool>{"crc32c", true}, Word<bool>{"none", false},
    Word<bool>{"", false}, Word<bool>{"org.agrona.checksum.Crc32c", true},
    Word<bool>{"io.aeron.archive.checksum.Crc32c", true}};

/// A channel's URI, or nothing.
struct Channel {
    [[nodiscard]] Result<std::string> parse(std::string_view text) const {
        if (!text.empty() && !config::ChannelUri::parse(text)) {
            return fail(ErrorCode::kGeneric, "must be a channel such as aeron:udp?endpoint=host:port");
        }
        return std::string(text);
    }
    [[nodiscard]] std::string show(const std::string& value) const { return value; }
    [[nodiscard]] std::string limits() const { return {}; }
};

Status set_sync(std::string_view text, archive::WriterOptions& writer) {
    // Aeron's levels: 0 never syncs; 1 and 2 sync with each write, which is what batch promises.
    if (text == "batch" || text == "1" || text == "2") {
        writer.sync = SyncPolicy::kBatch;
    } else if (text == "none" || text == "0") {
        writer.sync = SyncPolicy::kNone;
    } else if (text == "interval") {
        writer.sync = SyncPolicy::kInterval;
    } else if (const auto interval =
                   config::parse_duration(text.substr(std::min(kWithTime.size(), text.size())));
               text.starts_with(kWithTime) && interval && interval->ns > 0) {
        writer.sync = SyncPolicy::kInterval;
        writer.sync_interval = *interval;
    } else {
        return fail(ErrorCode::kGeneric, "must be batch, interval:TIME or none");
    }
    return Done{};
}

std::string show_sync(const archive::WriterOptions& writer) {
    switch (writer.sync) {
        case SyncPolicy::kBatch: return "batch";
        case SyncPolicy::kNone: return "none";
        case SyncPolicy::kInterval: break;
    }
    return "interval:" + config::format_duration(writer.sync_interval);
}

void add_places(SettingTable& table, ArchiveOptions& o) {
    table.add({"archive-dir", "aeron.archive.dir"}, o.archive_dir, UserPath{},
        "Directory of the recordings and the catalog");
    table
        .add({"mark-file-dir", "aeron.archive.mark.file.dir"}, o.mark_file_dir, UserPath{},
            "Directory of the mark file, if it is not the archive's")
        .defaults_to("as archive-dir");
    table.add({"dir", "aeron.dir"}, o.driver.dir, UserPath{}, "Directory of the embedded media driver")
        .defaults_to("as fulmard's");
    table.add({"attach"}, o.attach_to, UserPath{},
        "Use the driver that runs in this directory instead of an embedded one");
    table.add_list({"port"}, o.driver.ports, "A port of the embedded driver, as for fulmard; may be repeated")
        .defaults_to("udp");
    table.add_list({"driver"}, o.driver.settings,
        "A setting NAME=VALUE of the embedded driver, as for fulmard; may be repeated");
}

void add_channels(SettingTable& table, ArchiveOptions& o) {
    ServerOptions& s = o.server;
    table
        .add({"control-channel", "aeron.archive.control.channel"}, s.control_channel, Channel{},
            "Channel for clients' requests over the network")
        .defaults_to("none: aeron:ipc only");
    table.add({"control-stream-id", "aeron.archive.control.stream.id"}, s.control_stream_id, kStreamId,
        "Its stream");
    table.add({"local-control-channel", "aeron.archive.local.control.channel"}, s.local_control_channel,
        Channel{}, "Channel for requests of clients on the same driver");
    table.add({"local-control-stream-id", "aeron.archive.local.control.stream.id"}, s.local_control_stream_id,
        kStreamId, "Its stream");
    table.add({"control-enabled", "aeron.archive.control.channel.enabled"}, s.control_enabled, Switch{},
        "false: serve only the local channel");
    table
        .add({"replication-channel", "aeron.archive.replication.channel"}, s.replication_channel, Channel{},
            "Where replays of other archives are received")
        .defaults_to("none");
    table
        .add({"source-response-channel", "aeron.archive.control.response.channel"}, s.source_response_channel,
            Channel{}, "Channel for responses from the source archives of replications")
        .defaults_to("the control channel's host, any port");
    table
        .add({"events-channel", "aeron.archive.recording.events.channel"}, s.events_channel, Channel{},
            "Channel on which the start, progress and end of recordings are published")
        .defaults_to("none");
    table.add({"events-stream-id", "aeron.archive.recording.events.stream.id"}, s.events_stream_id, kStreamId,
        "Its stream");
    table.add({"events-enabled", "aeron.archive.recording.events.enabled"}, s.events_enabled,
        Maybe<Switch>{{}, "with-a-channel"}, "false: publish no recording events");
}

void add_recording(SettingTable& table, ArchiveOptions& o) {
    ServerOptions& s = o.server;
    config::SettingRow& sync = table.add_custom(
        {"sync", "aeron.archive.file.sync.level", "sync-level"},
        [&s](std::string_view text) { return set_sync(text, s.writer); },
        [&s] { return show_sync(s.writer); },
        "When recorded bytes are synced: batch, interval:TIME or none; or Aeron's level: 0 is none, 1 and 2 are batch");
    sync.ambiguity = [](std::string_view text) {
        return text.starts_with(kWithTime) ? kTimeout.ambiguity(text.substr(kWithTime.size())) : "";
    };
    table.add({"segment-file-length", "aeron.archive.segment.file.length"}, s.segment_file_length,
        Bytes{wire::kTermLengthMin, kGib, Shape::kPowerOfTwo},
        "Length of the segment files of new recordings");
    table.add({"file-io-max-length", "aeron.archive.file.io.max.length"}, s.file_io_max_length,
        Bytes{64 * kKib, kGib}, "Maximum bytes per write or read");
    table.add({"low-storage-space-threshold", "aeron.archive.low.storage.space.threshold"},
        s.low_storage_space_threshold, Bytes{0, INT64_MAX},
        "Refuse new recordings below this much free space");
    table.add({"max-recordings", "aeron.archive.max.concurrent.recordings"}, s.max_concurrent_recordings,
        kSessions, "Maximum number of recording subscriptions");
    table.add({"max-replays", "aeron.archive.max.concurrent.replays"}, s.max_concurrent_replays, kSessions,
        "Maximum number of concurrent replays. Unless it is set, the readers of topics may have 4096 besides");
    table.add({"record-checksum", "aeron.archive.record.checksum"}, s.writer.checksum_frames,
        Words<bool>{kChecksumWords},
        "crc32c: also store Aeron's own checksum inside each frame, in place of its session id");
    table.add({"replay-checksum", "aeron.archive.replay.checksum"}, s.checks_replayed_frames,
        Words<bool>{kChecksumWords},
        "crc32c: check Aeron's own checksum in frames that no sidecar covers, before they are replayed");
    table.add(
        {"io"}, o.engine, Words<Engine>{kEngineWords}, "How bytes go to the disk: auto, io_uring or pwritev");
    table
        .add({"storage-fault"}, o.storage_fault, Text{},
            "Inject disk faults, for tests: hold-unsynced,torn,...")
        .defaults_to("none");
    table.add_switch({"dir-delete-on-start", "aeron.archive.dir.delete.on.start"}, o.delete_dir_on_start,
        "Delete the directory's recordings at start");
}

void add_sessions(SettingTable& table, ArchiveOptions& o) {
    ServerOptions& s = o.server;
    table
        .add({"credentials-file"}, o.credentials_file, drivers::ProtectingPath{"no client needs a login"},
            "Who may connect: lines of PRINCIPAL SECRET [RESPONSE TO A CHALLENGE]")
        .defaults_to("everybody, on loopback");
    table.add({"allow-anonymous"}, s.allows_anonymous, Switch{},
        "Without a credentials-file or encrypted links: take requests on an address that other machines reach, and let clients on UDP delete recordings");
    table.add({"connect-timeout", "aeron.archive.connect.timeout"}, s.connect_timeout, kTimeout,
        "How long sessions and replays wait for their clients to connect");
    table.add({"message-timeout", "aeron.archive.message.timeout"}, s.message_timeout, kTimeout,
        "How long a replication waits for an answer from its source archive");
    table.add({"session-liveness-interval", "aeron.archive.session.liveness.check.interval"},
        s.session_liveness_interval, kTimeout, "Time between pings to a client");
    table.add({"replay-linger-timeout", "aeron.archive.replay.linger.timeout"}, s.replay_linger_timeout,
        kTimeout, "How long an ended replay can be resent");
    table.add({"control-term-length", "aeron.archive.control.term.buffer.length"}, s.control_term_length,
        kTerm, "Term length of response streams");
    table.add({"control-mtu", "aeron.archive.control.mtu.length"}, s.control_mtu, Bytes{0, wire::kMtuMax},
        "MTU of response streams; 0: the driver's");
    table.add({"control-term-buffer-sparse", "aeron.archive.control.term.buffer.sparse"},
        s.is_control_term_sparse, Switch{}, "false: response streams allocate their memory at once");
    table.add({"archive-id", "aeron.archive.id"}, s.archive_id, Count{INT64_MIN, INT64_MAX},
        "Distinguishes archives on one driver; -1: the id of the archive's client");
}

void add_threads(SettingTable& table, ArchiveOptions& o) {
    table.add({"threading", "aeron.archive.threading.mode"}, o.threading, Words<Threading>{kThreadingWords},
        "dedicated, shared or inline (on the embedded driver's thread)");
    table
        .add({"cpu"}, o.cpu, config::Text{},
            "Pins the thread that polls to this processor, and keeps the others off its core. auto: an isolated "
            "one near the card. By default that thread then spins, and polls the embedded driver too")
        .defaults_to("not pinned");
    table.add({"idle", "aeron.archive.idle.strategy"}, o.idle, config::idle_strategy_words(),
        "What idle threads do: wake (sleep until there is work), spin, yield, backoff, sleep or noop");
    table.add({"cycle-threshold", "aeron.archive.conductor.cycle.threshold"}, o.server.cycle_threshold,
        kTimeout, "Duty cycles that take longer than this are counted");
}

/// A user who asks for protection that the archive does not offer is told so.
Status check_unused(std::string_view property, std::string_view value) {
    const bool names_class = property == "aeron.archive.authenticator.supplier" ||
                             property == "aeron.archive.authorisation.service.supplier";
    if (names_class && !value.empty() && !value.starts_with("io.aeron.security.Default")) {
        return fail(ErrorCode::kGeneric,
            std::string(value) +
                ": fulmar-archive loads no Java classes, and does not fall back to admitting everybody; "
                "remove this setting, and give --credentials-file");
    }
    return Done{};
}

Status check(const ArchiveOptions& options) {
    if (!options.attach_to.empty() && options.threading == Threading::kInline) {
        return fail(ErrorCode::kGeneric, "threading=inline needs the embedded driver; remove --attach");
    }
    if (!options.attach_to.empty() && (!options.driver.ports.empty() || !options.driver.settings.empty())) {
        return fail(ErrorCode::kGeneric, "--port and --driver need the embedded driver; remove --attach");
    }
    if (!options.cpu.empty() && options.threading == Threading::kDedicated) {
        return fail(
            ErrorCode::kGeneric, "--cpu pins one thread, and threading=dedicated has three; remove either");
    }
    if (!options.cpu.empty()) {
        FULMAR_TRY_VOID(pmd_glue::check_cpu_wish(options.cpu));
    }
    if (options.server.events_enabled.value_or(false) && options.server.events_channel.empty()) {
        return fail(ErrorCode::kGeneric,
            "recording events are enabled but have no channel; give --events-channel CHANNEL");
    }
    return Done{};
}

}  // namespace

SettingTable setting_table(ArchiveOptions& options) {
    SettingTable table;
    for (const auto add : {add_places, add_channels, add_topics, add_recording, add_sessions, add_threads}) {
        add(table, options);
    }
    return table;
}

config::SettingScope setting_scope() {
    return {.env_prefix = "FULMAR_ARCHIVE_",
        .property_prefix = "aeron.archive.",
        .environment_is_weakest = true,
        .environment_is_strict = false,
        .check_unused = check_unused};
}

Status complete(const config::SettingsLoader& loader, ArchiveOptions& options) {
    std::vector<std::string>& settings = options.driver.settings;
    const bool is_dir_weak = loader.origin("dir").layer == SettingLayer::kEnvironment;
    if (loader.origin("attach").layer == SettingLayer::kEnvironment && !options.driver.dir.empty() &&
        !is_dir_weak) {
        options.attach_to.clear();  // A directory that was named goes before one that the environment names.
    }
    settings.insert(settings.begin(), loader.others().begin(), loader.others().end());
    if (loader.origin("max-replays").layer != SettingLayer::kDefault) {
        options.server.max_topic_replays = options.server.max_concurrent_replays;
    }
    const auto is_implied = [&](std::string_view name) {
        return !options.cpu.empty() && loader.origin(name).layer == SettingLayer::kDefault;
    };
    options.idle = is_implied("idle") ? config::IdleStrategy::kSpin : options.idle;
    if (is_implied("threading") && options.attach_to.empty()) {
        options.threading = Threading::kInline;
        // Programs still find the driver, which would otherwise take a directory of its own.
        if (options.driver.dir.empty()) {
            settings.insert(settings.begin(), "dir=" + default_directory());
        }
    }
    if (Status checked = check(options); !checked) {
        return checked;
    }
    if (is_dir_weak && options.attach_to.empty()) {
        const std::string dir = std::exchange(options.driver.dir, {});
        // The driver looks at its own variables, unless it is polled; and a `dir` among its settings replaces
        // this one.
        if (loader.origin("dir").where != "env AERON_DIR" || options.threading == Threading::kInline) {
            settings.insert(settings.begin(), "dir=" + dir);
        }
    }
    return Done{};
}

}  // namespace fulmar::archived
