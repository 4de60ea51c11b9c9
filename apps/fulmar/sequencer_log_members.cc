// fulmar sequencer log --members: asks the members for a place, and reads their feed from there.
#include <algorithm>
#include <fmt/core.h>
#include <utility>

#include "apps/fulmar/order_sources.h"
#include "apps/fulmar/sequencer_log.h"
#include "apps/fulmar/stream_options.h"
#include "apps/fulmar/tool_client.h"
#include "drivers/memory_map/system_clock.h"
#include "metrics/units.h"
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
    return {ending.code, ending.message.substr(0, ending.message.rfind("; ")) +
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
        while (out_.wants_more() && !stop_requested()) {
            constexpr int kMessages = 256;
            const bool is_idle = reader.poll(client_.now(), take, kMessages) == 0;
            if (reader.error()) {
                return Unexpected{explain_for_export(*reader.error())};
            }
            if (!is_idle || reader.is_live()) {
                note_life();
            }
            if (reader.position() >= located.end.position && is_over(located, is_idle && reader.is_live())) {
                out_.on_end_of_log();
                break;
            }
            console_.show_progress(
                reader.position() - located.place.position, located.end.position - located.place.position);
            if (is_idle && reader.is_live() && reader.position() >= located.end.position) {
                out_.on_caught_up();
            }
            if (is_idle) {
                out_.flush();
                FULMAR_TRY_VOID(wait_for_members(reader.driver_error()));
            }
        }
        return Done{};
    }

    /// The member that has named the end may lag. So the export goes on until it has caught up, or, where
    /// writers are faster than it is, until it meets an event that is newer than its own start.
    [[nodiscard]] bool is_over(const sequencer::Located& located, bool has_caught_up) const {
        if (source_.ends_when_live) {
            return has_caught_up || (!located.is_fallback && out_.time_ns() > started_ns_);
        }
        // A silent order has no event that would show that the time has passed.
        constexpr Duration kClockMargin = seconds(1);
        const Bound& to = out_.selection().to;
        return has_caught_up && to.is(Bound::Kind::kTime) && wall_clock_ns() - kClockMargin.ns > to.time_ns;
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
                                                 metrics::duration_text(silence), reason()));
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
    const std::int64_t started_ns_ = wall_clock_ns();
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
