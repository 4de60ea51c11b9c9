#include "apps/fulmar/stored/order_export.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/utc_text.h"

namespace fulmar::cli {

namespace {

constexpr std::size_t kExportBufferLength = 64 * 1024;

}  // namespace

bool OrderSelection::begins_after(std::uint64_t index, std::int64_t time_ns) const {
    return (from.is(Bound::Kind::kNumber) && index < from.number) ||
           (from.is(Bound::Kind::kTime) && time_ns < from.time_ns);
}

OrderExport::OrderExport(OrderSelection selection, OrderFormatter& formatter, Ports ports)
    : selection_(std::move(selection)),
      formatter_(formatter),
      ports_(std::move(ports)),
      taker_([this](const OrderEvent& event) { on_event(event); }) {}

void OrderExport::begin(Origin origin, const sequencer::Place& before, std::vector<std::string> names) {
    origin_ = std::move(origin);
    // A source that begins too late has a gap at its start.
    if (selection_.after_position > 0 || selection_.begins_after(before.index, before.time_ns)) {
        last_index_ = before.index;
        last_time_ns_ = before.time_ns;
    }
    events_.set_names(std::move(names));
    formatter_.write_header(waiting_);
}

void OrderExport::take(std::span<const std::byte> message) {
    if (const Status taken = events_.take(message, taker_); !taken) {
        fail_with(taken.error());
    }
}

void OrderExport::pass(std::span<const std::byte> message) {
    const Status taken = events_.take(message, [this](const OrderEvent& event) {
        last_index_ = event.index;
        last_time_ns_ = event.time_ns;
    });
    if (!taken) {
        fail_with(taken.error());
    }
}

bool OrderExport::ends_before(std::uint64_t index, std::int64_t time_ns) const {
    const Bound& to = selection_.to;
    return (to.is(Bound::Kind::kNumber) && index > to.number) ||
           (to.is(Bound::Kind::kTime) && time_ns > to.time_ns);
}

bool OrderExport::matches(const OrderEvent& event) const {
    const std::vector<std::string>& sources = selection_.sources;
    return (selection_.cause == 0 || event.cause == selection_.cause) &&
           (sources.empty() || std::ranges::find(sources, event.source) != sources.end() ||
               std::ranges::find_first_of(sources, event.subjects) != sources.end());
}

void OrderExport::on_event(const OrderEvent& event) {
    if (wants_more() && event.index != last_index_ + 1) {
        on_gap(event);
    }
    if (!wants_more()) {
        return;
    }
    last_index_ = event.index;
    last_time_ns_ = event.time_ns;
    if (!selection_.begins_after(event.index, event.time_ns) && !ends_before(event.index, event.time_ns)) {
        has_begun_ = true;
        if (matches(event)) {
            formatter_.write(event, waiting_);
            ++lines_;
        }
    }
    // The next event has the next index, and is at least a nanosecond later.
    is_complete_ = (selection_.count != 0 && lines_ == selection_.count) ||
                   (event.time_ns < INT64_MAX && ends_before(event.index + 1, event.time_ns + 1));
    if (waiting_.size() >= kExportBufferLength) {
        flush();
    }
}

void OrderExport::on_gap(const OrderEvent& next) {
    if (next.index <= last_index_ || next.time_ns <= 0) {
        return fail_with({ErrorCode::kGeneric,
            fmt::format("{} has an invalid event after index {}: read another copy of the log", origin_.name,
                last_index_)});
    }
    if (selection_.begins_after(next.index - 1, next.time_ns - 1)) {
        return;
    }
    const std::string there = fmt::format("index {} of {}", next.index, base::utc_text(next.time_ns));
    if (has_begun_) {
        missing_ += next.index - last_index_ - 1;
        flush();
        ports_.tell(fmt::format(
            "{} lacks what follows index {}, and goes on with {}", origin_.name, last_index_, there));
        return;
    }
    const bool has_start = !selection_.from.is(Bound::Kind::kNone);
    if (!has_start && !ends_before(next.index, next.time_ns)) {
        ports_.tell(fmt::format("{} begins with {}: earlier events are not there", origin_.name, there));
        return;
    }
    fail_with({ErrorCode::kGeneric, fmt::format("{} is not in {}, whose {} event is {}: {}",
                                        (has_start ? selection_.from : selection_.to).text(), origin_.name,
                                        last_index_ == 0 ? "oldest" : "next", there, origin_.advice)});
}

void OrderExport::fail_with(Error error) {
    if (!error_) {
        error_ = std::move(error);
    }
}

void OrderExport::flush() {
    // An export that has failed before its first line leaves no header.
    const bool has_lines = !waiting_.empty() && (lines_ > 0 || !error_);
    if (const Status written = has_lines ? ports_.write(waiting_) : Status(Done{}); !written) {
        fail_with(written.error());
    }
    waiting_.clear();
}

void OrderExport::on_caught_up() {
    if (!wants_more() || std::exchange(has_caught_up_, true)) {
        return;
    }
    flush();
    for (const std::string& name : selection_.sources) {
        if (!events_.knows(name)) {
            ports_.tell(fmt::format("no source is named '{}' yet: the export waits for one", name));
        }
    }
    const Bound& awaited =
        has_begun_ || selection_.from.is(Bound::Kind::kNone) ? selection_.to : selection_.from;
    if (awaited.is(Bound::Kind::kNumber) && awaited.number > last_index_ + 1) {
        ports_.tell(
            fmt::format("{} ends with index {} for now: the export waits for {}, unless you give --end",
                origin_.name, last_index_, awaited.text()));
    }
}

void OrderExport::on_end_of_log() {
    if (!wants_more()) {
        return;
    }
    is_at_end_ = true;
    const std::string end = last_index_ == 0 ? fmt::format("{} holds no event", origin_.name)
                                             : fmt::format("{} ends with index {} of {}", origin_.name,
                                                   last_index_, base::utc_text(last_time_ns_));
    if (selection_.to.is(Bound::Kind::kNumber)) {
        fail_with(
            {ErrorCode::kGeneric, fmt::format("{}, before {}: ask for less, or read a newer copy of the log",
                                      end, selection_.to.text())});
    } else if (selection_.to.is(Bound::Kind::kTime) || !has_begun_) {
        // The order may have been silent since, so nothing need be missing.
        flush();
        ports_.tell(end);
    }
}

/// A name with a typing mistake would otherwise look like a source that has written nothing.
void OrderExport::check_sources() {
    for (const std::string& name : selection_.sources) {
        if (!events_.knows(name)) {
            fail_with({ErrorCode::kGeneric,
                fmt::format("no source is named '{}' up to index {}: check the name in an export without "
                            "--source",
                    name, last_index_)});
        }
    }
}

Status OrderExport::finish() {
    const bool is_cut_by_count = selection_.count != 0 && lines_ == selection_.count;
    if (is_at_end_ || (is_complete_ && !is_cut_by_count)) {
        check_sources();
    }
    if (missing_ > 0) {
        fail_with({ErrorCode::kGeneric, fmt::format("the export is incomplete, since {} lacks {} indexes: {}",
                                            origin_.name, missing_, origin_.advice)});
    }
    flush();
    return error_ ? Status(Unexpected{*error_}) : Status(Done{});
}

}  // namespace fulmar::cli
