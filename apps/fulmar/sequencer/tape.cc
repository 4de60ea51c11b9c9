// fulmar sequencer tape: writes a snapshot and the log after it, for a program's --replay.
#include "sequencer/application/tape.h"

#include <algorithm>
#include <fmt/format.h>
#include <fstream>
#include <memory>
#include <tuple>
#include <utility>

#include "apps/fulmar/sequencer/tape_source.h"
#include "apps/fulmar/sequencer/verbs.h"
#include "apps/fulmar/stored/order_sources.h"
#include "sequencer/application/host_snapshot.h"
#include "sequencer/order/keeping_entries.h"

namespace fulmar::cli {

namespace {

constexpr std::string_view kTapeVerb = "sequencer tape";

struct TapeOptions {
    std::string dir;
    std::string application;
    std::uint32_t version = 0;
    std::uint64_t from = 0;
};

/// Returns the starts that serve the options, with the best one first.
Result<std::vector<TapeStart>> choose_starts(const TapeSource& source, const TapeOptions& options) {
    std::vector<TapeStart> starts = source.starts;
    std::erase_if(
        starts, [&](const TapeStart& each) { return each.snapshot && !source.rules.admits(*each.snapshot); });
    std::uint64_t oldest = UINT64_MAX;
    for (const TapeStart& each : starts) {
        oldest = std::min(oldest, each.place.index + 1);
    }
    if (!starts.empty() && options.from != 0 && options.from < oldest) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "'{}' cannot begin before index {} in {}: give a later --from, or replay an older backup",
                options.application, oldest, options.dir));
    }
    std::erase_if(
        starts, [&](const TapeStart& each) { return options.from != 0 && each.place.index >= options.from; });
    // A build is unlikely to know the layout of a newer version, or the rules before a hand-over.
    std::ranges::stable_sort(starts, {}, [&](const TapeStart& each) {
        const std::uint32_t version = each.snapshot ? each.snapshot->version : options.version;
        return std::tuple(options.version < version,
            !source.rules.can_replay({0, UINT32_MAX}, each.place.position),
            options.from == 0 ? each.place.index : UINT64_MAX - each.place.index, version != options.version);
    });
    return starts;
}

class TapeRecorder {
  public:
    explicit TapeRecorder(const TapeOptions& options) : options_(options) {}

    /// An error goes onto the tape, and the program reports it.
    [[nodiscard]] int run() {
        const Status done = record();
        const std::string why = done ? "" : done.error().message;
        put(FrameKind::kEnd, std::as_bytes(std::span(why)));
        flush();
        return done && is_heard_ ? kExitPass : kExitFailed;
    }

  private:
    using FrameKind = sequencer::tape::FrameKind;
    static constexpr std::size_t kPieceLength = std::size_t{128} * 1024;

    Status record() {
        FULMAR_TRY(source, TapeSource::open(options_.dir, options_.application, console_));
        FULMAR_TRY(starts, choose_starts(source, options_));
        for (const sequencer::RuleChange& change : source.rules.changes()) {
            put(FrameKind::kRule,
                sequencer::rule_entry({}, source.application, options_.application, change));
        }
        for (const TapeStart& start : starts) {
            const auto from =
                start.snapshot ? put_snapshot(source, start, *start.snapshot) : put_order(source, start);
            if (from) {
                return put_log(source, *from);
            }
            console_.tell(from.error().message + "; the replay looks for another place to begin");
        }
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{} holds neither a usable snapshot of '{}' nor the log from its first index: replay a "
                "backup or another member's directory, or run `fulmar sequencer snapshot` first",
                options_.dir, options_.application));
    }

    void put_begin(const TapeSource& source, const TapeStart& start) {
        begin_ = {sequencer::max_length_in_log(source.term_length), start.place.index, start.place.time_ns,
            start.snapshot ? 0U : 1U, start.place.position};
        put(FrameKind::kBegin, bytes_of(begin_));
    }

    /// This and put_order() return the position at which the log goes on. After an error the tape is empty.
    Result<std::int64_t> put_snapshot(
        const TapeSource& source, const TapeStart& start, const sequencer::KeptSnapshot& kept) {
        const std::string path = options_.dir + "/" + start.file;
        std::ifstream file(path, std::ios::binary);
        const auto each_piece = [&](std::string_view what, const auto& take) {
            WorkProgress progress;
            std::vector<char> piece(kPieceLength);
            file.clear();
            file.seekg(0);
            for (std::uint64_t done = 0; file.read(piece.data(), std::ssize(piece)).gcount() > 0;
                 done += kPieceLength) {
                take(std::as_bytes(std::span(piece)).first(static_cast<std::size_t>(file.gcount())));
                progress.show(what, done, kept.length);
            }
        };
        sequencer::FileChecksum checksum;
        each_piece("checking the snapshot", [&](std::span<const std::byte> piece) { checksum.add(piece); });
        if (checksum.length() != kept.length || checksum.value() != kept.checksum) {
            return fail(ErrorCode::kGeneric, path + (file.is_open() ? " is damaged" : " cannot be opened"));
        }
        put_begin(source, start);
        each_piece("loading the snapshot",
            [this](std::span<const std::byte> piece) { put(FrameKind::kSnapshot, piece); });
        return kept.place.position;
    }

    Result<std::int64_t> put_order(const TapeSource& source, const TapeStart& start) {
        sequencer::ApplicationHost host;
        if (!start.file.empty()) {
            sequencer::MemberOrder state;
            FULMAR_TRY(position, load_member_order(*source.storage, start.file, state));
            host.offer_start(state.order(), position);
        }
        put_begin(source, start);
        const auto is_whole =
            sequencer::HostSnapshot(host).step([this](std::span<const std::byte> piece) -> Status {
                put(FrameKind::kSnapshot, piece);
                return Done{};
            });
        FULMAR_ASSERT(is_whole && *is_whole, "a snapshot without applications takes one step");
        return host.position();
    }

    Status put_log(const TapeSource& source, std::int64_t from) {
        const Status read =
            source.read(from, {.take =
                                      [&](std::span<const std::byte> message, std::int64_t /*begin*/) {
                                          if (!source.is_registered) {
                                              watch_registration(message);
                                          }
                                          put(FrameKind::kEntry, message);
                                      },
                                  .wants_more = [this] { return is_heard_ && !early_end_; },
                                  .on_progress =
                                      [&](std::int64_t position) {
                                          console_.show_progress(position - from, source.end - from);
                                          return true;
                                      }});
        return early_end_.value_or(read);
    }

    /// An application that is not registered at the log's end may have been so before.
    void watch_registration(std::span<const std::byte> message) {
        const auto retired = sbe::Decoder<sequencer::Retired>::decode(message);
        if (retired && retired->data<"name">() == options_.application) {
            early_end_ = Status(Done{});
        }
        const auto registered = sbe::Decoder<sequencer::Registered>::decode(message);
        if (registered && registered->data<"name">() == options_.application &&
            registered->get<"firstIndex">() > begin_.index) {
            early_end_ = Status(fail(ErrorCode::kGeneric,
                fmt::format(
                    "'{}' began after index {}, and is not registered at the log's end: replay a backup "
                    "with --from after one of its snapshots",
                    options_.application, registered->get<"firstIndex">())));
        }
    }

    void put(FrameKind kind, std::span<const std::byte> bytes) {
        sequencer::tape::append_frame(kind, bytes, waiting_);
        if (waiting_.size() >= kPieceLength) {
            flush();
        }
    }
    void flush() {
        is_heard_ =
            is_heard_ && console_.write({reinterpret_cast<const char*>(waiting_.data()), waiting_.size()});
        waiting_.clear();
    }

    const TapeOptions& options_;
    ExportConsole console_{kTapeVerb};
    sequencer::tape::Begin begin_;
    std::vector<std::byte> waiting_;
    std::optional<Status> early_end_;
    bool is_heard_ = true;
};

}  // namespace

Run add_sequencer_tape(CLI::App& sequencer) {
    auto options = std::make_shared<TapeOptions>();
    auto* verb =
        sequencer.add_subcommand("tape", "feed an application's --replay, which runs this command by itself");
    verb->add_option("DIR", options->dir, "a member's directory, or a backup")->required();
    verb->add_option("NAME", options->application, "the application")->required();
    verb->add_option("VERSION", options->version, "the version of the build that replays")->required();
    verb->add_option(
        "--from", options->from, "begin at the last snapshot before this index; 0: as early as possible");
    return [options] {
        if (::isatty(STDOUT_FILENO) != 0) {
            return report(kTapeVerb,
                {ErrorCode::kGeneric, "its output is binary: run the application with --replay DIR instead"},
                kExitUsage);
        }
        return TapeRecorder(*options).run();
    };
}

}  // namespace fulmar::cli
