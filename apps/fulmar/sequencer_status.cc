// fulmar sequencer status: who writes the order, and how far each is.
#include <algorithm>
#include <array>
#include <fmt/core.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "apps/fulmar/command.h"
#include "apps/fulmar/message_text.h"
#include "apps/fulmar/operator_line.h"
#include "apps/fulmar/sequencer_verbs.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::cli {

namespace {

using cluster::SequencerAnswer;

/// Between the two looks that make a rate.
constexpr double kRateSeconds = 0.25;

constexpr std::array<std::string_view, 3> kInputWords{"taken", "held", "refused"};

struct SequencerStatusOptions {
    Common common;
    double timeout_s = 5;
};

struct ReplicaStatus {
    std::string name;
    std::uint64_t applied = 0;     ///< 0: not known
    std::uint64_t differs_at = 0;  ///< 0: it agrees with the order
    std::uint64_t own = 0;         ///< digests of what it computed there, and of what the order has
    std::uint64_t logged = 0;
};

struct SourceStatus {
    std::string name;
    bool is_group = false;
    bool is_gone = false;
    std::uint32_t epoch = 0;
    std::uint64_t sequence = 0;
    std::uint64_t taken = 0;  ///< the last one that is in the log
    std::uint64_t index = 0;
    bool is_held = false;  ///< until an operator decides about replicas that differ
    std::vector<ReplicaStatus> replicas;
};

struct OrderStatus {
    std::int32_t member = 0;
    std::int32_t leader = 0;
    bool is_serving = false;
    std::uint64_t index = 0;
    std::int64_t time_ns = 0;
    std::int64_t clock_ns = 0;
    double rate = 0;  ///< indexes a second
    cluster::InputVerdict inputs = cluster::InputVerdict::kTaken;
    std::string awaited;  ///< the application for which gateways wait
    std::vector<SourceStatus> sources;

    [[nodiscard]] std::uint64_t behind(std::uint64_t applied) const {
        return index - std::min(applied, index);
    }
};

std::string text_of(std::string_view name) {
    return printable(std::as_bytes(std::span(name)));
}

void take_sources(const sbe::Decoder<SequencerAnswer>& answer, std::vector<SourceStatus>& sources) {
    for (const auto entry : answer.group<"sources">()) {
        SourceStatus source{.name = std::string(entry.data<"name">()),
            .is_group = entry.get<"kind">() == sequencer::SourceKind::kGroup,
            .is_gone = entry.get<"isGone">() != 0,
            .epoch = entry.get<"epoch">(),
            .sequence = entry.get<"sequence">(),
            .taken = entry.get<"taken">(),
            .index = entry.get<"index">(),
            .is_held = entry.get<"isHeld">().value_or(0) != 0};
        for (const auto replica : entry.group<"replicas">()) {
            source.replicas.push_back({std::string(replica.data<"name">()), replica.get<"applied">(),
                replica.get<"differsAt">().value_or(0), replica.get<"own">().value_or(0),
                replica.get<"logged">().value_or(0)});
        }
        sources.push_back(std::move(source));
    }
}

/// Asks the member for its sources from number `first` on. One answer may hold a part of them.
Result<std::vector<std::byte>> ask(OperatorLine& line, std::int32_t first) {
    FULMAR_TRY(bytes, line.ask(cluster::OperatorVerb::kSequencer, first));
    if (const auto refused = sbe::Decoder<cluster::OperatorAnswer>::decode(bytes)) {
        return fail(ErrorCode::kGeneric, std::string(refused->data<"refusal">()));
    }
    if (!sbe::Decoder<SequencerAnswer>::decode(bytes)) {
        return fail(ErrorCode::kGeneric, "the member is of another version: its answer cannot be read");
    }
    return bytes;
}

Result<OrderStatus> look(const SequencerStatusOptions& options) {
    FULMAR_TRY(line, OperatorLine::open(options.common, "sequencer", options.timeout_s));
    FULMAR_TRY(before, ask(line, 0));
    const auto first = *sbe::Decoder<SequencerAnswer>::decode(before);
    if (!wait_seconds(kRateSeconds)) {
        return fail(ErrorCode::kGeneric, "interrupted");
    }
    OrderStatus status;
    std::int32_t next = 0;
    do {
        FULMAR_TRY(bytes, ask(line, next));
        const auto answer = *sbe::Decoder<SequencerAnswer>::decode(bytes);
        if (next == 0) {
            status.member = answer.get<"memberId">();
            status.leader = answer.get<"leaderId">();
            status.is_serving = answer.get<"isServing">() != 0;
            status.index = answer.get<"index">();
            status.time_ns = answer.get<"time">();
            status.clock_ns = answer.get<"clock">();
            status.inputs = answer.get<"inputs">();
            status.awaited = answer.data<"awaited">();
            status.rate =
                static_cast<double>(status.index - first.get<"index">()) * 1e9 /
                static_cast<double>(std::max(status.clock_ns - first.get<"clock">(), std::int64_t{1}));
        }
        take_sources(answer, status.sources);
        next = answer.get<"nextSource">();
    } while (next != 0);
    return status;
}

nlohmann::ordered_json json_of(const OrderStatus& status) {
    nlohmann::ordered_json sources = nlohmann::ordered_json::array();
    for (const SourceStatus& source : status.sources) {
        nlohmann::ordered_json entry{{"name", source.name}, {"kind", source.is_group ? "group" : "gateway"},
            {"gone", source.is_gone}, {"epoch", source.epoch}, {"sequence", source.sequence},
            {"index", source.index}, {"uncommitted", source.taken - source.sequence}};
        if (source.is_group) {
            nlohmann::ordered_json replicas = nlohmann::ordered_json::array();
            for (const ReplicaStatus& replica : source.replicas) {
                const bool is_known = replica.applied != 0;
                nlohmann::ordered_json told{{"name", replica.name},
                    {"applied", is_known ? nlohmann::ordered_json(replica.applied) : nullptr},
                    {"behind", is_known ? nlohmann::ordered_json(status.behind(replica.applied)) : nullptr}};
                if (replica.differs_at != 0) {
                    told["differs"] = {{"at", replica.differs_at},
                        {"own", fmt::format("{:016x}", replica.own)},
                        {"order", fmt::format("{:016x}", replica.logged)}};
                }
                replicas.push_back(std::move(told));
            }
            entry["held"] = source.is_held;
            entry["replicas"] = std::move(replicas);
        }
        sources.push_back(std::move(entry));
    }
    return {{"member", status.member}, {"leader", status.leader}, {"serving", status.is_serving},
        {"index", status.index}, {"time_ns", status.time_ns}, {"rate", std::llround(status.rate)},
        {"inputs", kInputWords[std::min<std::size_t>(static_cast<std::size_t>(status.inputs), 2)]},
        {"awaited", status.awaited}, {"sources", std::move(sources)}};
}

void print(const OrderStatus& status) {
    fmt::print("index {}, {:.0f} messages a second; {}\n", status.index, status.rate,
        status.leader < 0 ? std::string("no leader known")
                          : fmt::format("leader is member {}", status.leader));
    for (const SourceStatus& source : status.sources) {
        const std::uint64_t uncommitted = source.taken - source.sequence;
        fmt::print("  {:<12} {:<24} epoch {}, {} messages{}{}\n", source.is_group ? "application" : "gateway",
            text_of(source.name), source.epoch, source.sequence,
            uncommitted == 0 ? "" : fmt::format(", {} more not committed", uncommitted),
            source.is_gone   ? ", gone"
            : source.is_held ? ", held"
                             : "");
        for (const ReplicaStatus& replica : source.replicas) {
            fmt::print("    {:<10} {:<24} {}\n", "replica", text_of(replica.name),
                replica.differs_at != 0
                    ? fmt::format("differs: {:016x} at index {}, where the order has {:016x}", replica.own,
                          replica.differs_at, replica.logged)
                : !status.is_serving ? ""
                : replica.applied == 0
                    ? "is catching up"
                    : fmt::format("at index {}, {} behind", replica.applied, status.behind(replica.applied)));
        }
    }
    const auto held = std::ranges::find(status.sources, true, &SourceStatus::is_held);
    if (held != status.sources.end()) {
        fmt::print(
            "{} is held, since its replicas differ: `fulmar sequencer continue` lets it go on by the order, "
            "`fulmar sequencer halt` ends it\n",
            text_of(held->name));
    }
    if (held != status.sources.end() && held->name == status.awaited) {
        fmt::print("gateways' messages {} meanwhile\n",
            status.inputs == cluster::InputVerdict::kHeld ? "wait" : "are refused");
    } else if (status.inputs == cluster::InputVerdict::kHeld) {
        fmt::print("gateways wait for {}\n", text_of(status.awaited));
    } else if (status.inputs == cluster::InputVerdict::kRefused) {
        fmt::print("gateways' messages are refused: {} is away; start it, or `fulmar sequencer halt` it\n",
            text_of(status.awaited));
    }
    if (!status.is_serving && status.leader >= 0) {
        fmt::print("member {} leads, and knows how far the replicas are: ask it\n", status.leader);
    }
}

}  // namespace

Run add_sequencer_status(CLI::App& sequencer) {
    auto options = std::make_shared<SequencerStatusOptions>();
    auto* verb = sequencer.add_subcommand("status",
        "index, rate, who writes, and how far each application's replicas are; --dir is a member's driver directory");
    add_common(*verb, options->common);
    verb->add_option("--timeout", options->timeout_s, "seconds to wait for the member's answer")
        ->capture_default_str()
        ->check(CLI::PositiveNumber);
    return [options] {
        watch_signals();
        const auto status = look(*options);
        if (!status) {
            return report("sequencer status", status.error());
        }
        if (options->common.json) {
            print_json(json_of(*status));
        } else {
            print(*status);
        }
        return kExitPass;
    };
}

}  // namespace fulmar::cli
