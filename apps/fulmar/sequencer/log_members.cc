// fulmar sequencer log --members: asks the members for a place, and reads their feed from there.
#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/sequencer/log.h"
#include "apps/fulmar/stored/order_sources.h"
#include "apps/fulmar/stream_options.h"
#include "base/units.h"
#include "config/advice_text.h"
#include "drivers/memory_map/system_clock.h"
#include "sequencer/client/end_check.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/client/locator.h"

namespace fulmar::cli {

namespace {

sequencer::Locator::Wanted wanted_place(const Bound& from) {
    sequencer::Locator::Wanted wanted{.needs_details = false};
    if (from.is(Bound::Kind::kNumber)) {
        wanted.by = sequencer::LocateBy::kIndex;
        wanted.value = static_cast<std::int64_t>(std::clamp<std::uint64_t>(from.number, 1, INT64_MAX));
    } else if (from.is(Bound::Kind::kTime)) {
        wanted.by = sequencer::LocateBy::kTime;
        wanted.value = from.time_ns;
    }
    return wanted;
}

/// The advice at the end of a reader's error is meant for programs that have a state.
Error explain_for_export(const sequencer::Ending& ending) {
    if (ending.reason != EndReason::kOtherHistory) {
        return static_cast<const Error&>(ending);
    }
    return {ending.code, config::without_advice(ending.message) +
                             "; the last lines may be of a history that is lost, so export them again"};
}

std::int64_t wall_clock_ns() {
    return drivers::SystemClock().epoch_ms() * 1'000'000;
}

class LiveExport {
  public:
    LiveExport(const LiveSource& source, Client& client, const ClusterClientOptions& session,
        OrderExport& out, ExportConsole& console)
        : source_(source),
          client_(client),
          out_(out),
          console_(console),
          visitor_(client, {.members = session.ingress_endpoints,
                               .channel = session.egress_channel,
                               .credentials = session.credentials}),
          heard_at_(client.now()) {}

    Status run() {
        sequencer::Locator locator(visitor_, wanted_place(out_.selection().from));
        while (!locator.poll(client_.now())) {
            if (stop_requested()) {
                return Done{};
            }
            FULMAR_TRY_VOID(wait_for_members(locator.why_waiting()));
        }
        if (locator.error()) {
            return Unexpected{Error(*locator.error())};
        }
        const sequencer::Located& located = locator.result();
        out_.begin({.name = "the members' log", .advice = "look in the backup, with --backup-dir"},
            located.place, names_of_sources(located.order));
        return follow(located);
    }

  private:
    Status follow(const sequencer::Located& located) {
        const cluster_client::Visitor::Options& reach = visitor_.options();
        sequencer::FeedReader reader(client_,
            {.members = reach.members,
                .channel = reach.channel,
                .position = located.place.position,
                .history = located.trace.history,
                .term = located.trace.term,
                .is_checked = true,
                .credentials = reach.credentials,
                .visitor = &visitor_},
            static_cast<std::uint64_t>(client_.next_correlation_id()));
        const sequencer::FeedReader::Handler take = [this](std::span<const std::byte> message, std::int64_t) {
            out_.take(message);
            return out_.wants_more();
        };
        note_life();
        ask_for_end();
        while (out_.wants_more() && !stop_requested()) {
            constexpr int kMessages = 256;
            const bool is_idle = reader.poll(client_.now(), take, kMessages) == 0;
            if (reader.error()) {
                return Unexpected{explain_for_export(*reader.error())};
            }
            if (!is_idle) {
                note_life();
            }
            FULMAR_TRY(is_over, watch_end(reader, located, is_idle));
            if (is_over) {
                out_.on_end_of_log();
                break;
            }
            console_.show_progress(
                reader.position() - located.place.position, located.end.position - located.place.position);
            if (is_idle) {
                out_.flush();
                const bool awaits_leader = end_ && !end_->is_answered() && reader.driver_error().empty();
                FULMAR_TRY_VOID(
                    wait_for_members(awaits_leader ? end_->why_waiting() : reader.driver_error()));
            }
        }
        return Done{};
    }

    void ask_for_end() {
        end_.emplace(visitor_);
        asked_ns_ = wall_clock_ns();
    }

    /// Whether the order has the whole selection at this time. A silent one has no event that would show it.
    [[nodiscard]] bool ends_by(std::int64_t time_ns) const {
        constexpr Duration kClockMargin = seconds(1);
        const Bound& to = out_.selection().to;
        return source_.ends_when_live ||
               (to.is(Bound::Kind::kTime) && time_ns - kClockMargin.ns > to.time_ns);
    }

    /// Returns whether the order ends here, and the export with it.
    Result<bool> watch_end(sequencer::FeedReader& reader, const sequencer::Located& located, bool is_idle) {
        // Only the leader can tell a silent order from a member that is cut off.
        constexpr Duration kAskAfterSilence = milliseconds(1'500);
        if (!end_ && (client_.now() - heard_at_ > kAskAfterSilence || ends_by(wall_clock_ns()))) {
            ask_for_end();
        }
        if (!end_ || !out_.wants_more()) {
            return false;
        }
        // Writers may be faster than the export, so an event that is newer than the question counts too.
        const bool seems_at_end = reader.position() >= located.end.position &&
                                  ((is_idle && reader.is_live()) || out_.time_ns() > asked_ns_);
        const bool is_last = ends_by(asked_ns_);
        if (end_->poll(client_.now(), reader)) {
            if (!is_last) {
                out_.on_caught_up();
            }
            end_.reset();
            note_life();
            return is_last;
        }
        if (is_last && seems_at_end && !end_->is_answered() && end_->waited() > source_.leader_timeout) {
            return fail(
                ErrorCode::kGeneric, "the export may lack later events, since " + end_->why_waiting());
        }
        return false;
    }

    void note_life() {
        heard_at_ = client_.now();
        has_told_silence_ = false;
    }

    Status wait_for_members(const std::string& why) {
        constexpr Duration kTellAfter = seconds(3);
        FULMAR_TRY_VOID(check_client(client_));
        const Duration silence = client_.now() - heard_at_;
        const auto reason = [&] {
            return why.empty() ? "check that they run, and that --members names their addresses" : why;
        };
        if (source_.has_timeout && silence > source_.login.timeout()) {
            return fail(ErrorCode::kGeneric, fmt::format("the members have sent no log for {}: {}",
                                                 base::duration_text(silence), reason()));
        }
        if (silence > kTellAfter && !std::exchange(has_told_silence_, true)) {
            console_.tell("waiting for the members: " + reason());
        }
        (void)await_news(waiter_);
        return Done{};
    }

    const LiveSource& source_;
    Client& client_;
    Waiter waiter_{client_};
    OrderExport& out_;
    ExportConsole& console_;
    cluster_client::Visitor visitor_;
    std::optional<sequencer::EndCheck> end_;  ///< until the reader has reached that end
    std::int64_t asked_ns_ = 0;
    Instant heard_at_;
    bool has_told_silence_ = false;
};

}  // namespace

Status export_from_members(const LiveSource& source, OrderExport& out, ExportConsole& console) {
    FULMAR_TRY(client, ToolClient::open(source.common, "sequencer"));
    FULMAR_TRY(session, source.login.session_options(*client, {}));
    return LiveExport(source, *client, session, out, console).run();
}

}  // namespace fulmar::cli
