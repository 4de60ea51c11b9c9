// fulmar sequencer: the one order of messages, as its members publish it.
#include <algorithm>
#include <fmt/core.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/fulmar/command.h"
#include "apps/fulmar/member_options.h"
#include "apps/fulmar/message_text.h"
#include "apps/fulmar/sequencer_verbs.h"
#include "apps/fulmar/stream_options.h"
#include "base/printable.h"
#include "drivers/flags/number_flags.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/client/feed_reader.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/refusal.h"

namespace fulmar::cli {

namespace {

using namespace sequencer;

struct OrderLogOptions {
    Common common;
    MemberAddresses addresses;
    std::uint64_t from = 1;
    std::uint64_t count = 0;
    bool ends_when_live = false;
};

/// Prints each event of the order. It applies them as a member does, and so knows each source by its name.
class Printer {
  public:
    explicit Printer(const OrderLogOptions& options) : options_(options) {}

    [[nodiscard]] bool wants_more() const { return options_.count == 0 || printed_ < options_.count; }

    void take(std::span<const std::byte> message) {
        if (!sbe::read_header<SequencerSchema>(message)) {
            return;  // the cluster's own
        }
        (void)sbe::dispatch<LogEvents>(message, [&]<class M>(const sbe::Decoder<M>& event) {
            apply(event);
            if constexpr (std::is_same_v<M, Batch>) {
                print(event, message.subspan(event.encoded_length()));
            } else {
                print(event);
            }
        });
    }

  private:
    /// A log that begins later, since its beginning was removed, does not tell who wrote before.
    template <class M>
    void apply(const sbe::Decoder<M>& event) {
        if (order_.index() == 0 && event.template get<"index">() > 1) {
            order_.restore(event.template get<"index">() - 1, event.template get<"time">() - 1);
        }
        if constexpr (std::is_same_v<M, Opened>) {
            const SourceState* source = nullptr;
            (void)order_.apply(event, source);
        } else {
            (void)order_.apply(event);
        }
    }

    [[nodiscard]] std::string name(SourceId id) const {
        const SourceState* source = order_.find(id);
        return source == nullptr ? std::to_string(id) : source->name;
    }

    void print(const sbe::Decoder<Batch>& batch, std::span<const std::byte> messages) {
        BatchReader reader(messages);
        const auto first = batch.get<"index">();
        for (std::uint64_t i = 0; auto message = reader.next(); ++i) {
            const std::uint64_t cause = batch.get<"cause">();
            line({{"index", first + i}, {"time_ns", batch.get<"time">() + static_cast<std::int64_t>(i)},
                     {"event", "message"}, {"from", name(batch.get<"source">())},
                     {"epoch", batch.get<"epoch">()}, {"sequence", batch.get<"sequence">() + i},
                     {"to", message->to == kEverybody ? "" : name(message->to)},
                     {"cause", cause == 0 ? 0 : cause + message->cause}},
                message->bytes);
        }
    }
    void print(const sbe::Decoder<Opened>& event) {
        // A gateway has no replica, and uses that field for the step of its opening.
        const std::string_view told = event.data<"replica">();
        const bool is_gateway = event.get<"kind">() == SourceKind::kGateway;
        line(head(event, "opened",
            {{"from", event.data<"name">()}, {"replica", is_gateway ? "" : told},
                {"step", is_gateway ? told : ""}}));
    }
    void print(const sbe::Decoder<Gone>& event) {
        const bool is_halted = event.get<"reason">() == GoneReason::kHalted;
        line(head(event, is_halted ? "halted" : "gone",
            {{"from", name(event.get<"source">())}, {"epoch", event.get<"epoch">()}}));
    }
    void print(const sbe::Decoder<Refused>& event) {
        line(head(event, "refused",
            {{"from", name(event.get<"source">())}, {"epoch", event.get<"epoch">()},
                {"sequence", event.get<"sequence">()}, {"count", event.get<"count">()},
                {"reason", explain(event.get<"reason">(), event.data<"awaited">())}}));
    }
    void print(const sbe::Decoder<Tick>& event) {
        line(head(event, "tick", nlohmann::ordered_json::object()));
    }
    void print(const sbe::Decoder<StateHash>& event) {
        line(head(event, "state",
            {{"from", name(event.get<"source">())}, {"replica", std::string(event.data<"replica">())},
                {"at", event.get<"atIndex">()}, {"hash", fmt::format("{:016x}", event.get<"hash">())}}));
    }
    void print(const sbe::Decoder<Diverged>& event) {
        line(head(event, "diverged",
            {{"from", name(event.get<"source">())}, {"replica", std::string(event.data<"replica">())},
                {"at", event.get<"atIndex">()}}));
    }

    void print(const sbe::Decoder<Snapshot>& event) {
        line(head(event, "snapshot",
            {{"from", name(event.get<"source">())}, {"replica", std::string(event.data<"replica">())},
                {"at", event.get<"atIndex">()}, {"position", event.get<"position">()}}));
    }

    void print(const sbe::Decoder<Instruction>& event) {
        const ControlVerb verb = event.get<"verb">();
        line(head(event,
            verb == ControlVerb::kPromote    ? "promote"
            : verb == ControlVerb::kContinue ? "continue"
                                             : "take snapshot",
            {{"of", std::string(event.data<"application">())},
                {"replica", std::string(event.data<"replica">())}}));
    }

    template <class M>
    static nlohmann::ordered_json head(
        const sbe::Decoder<M>& event, std::string_view what, const nlohmann::ordered_json& more) {
        nlohmann::ordered_json out{{"index", event.template get<"index">()},
            {"time_ns", event.template get<"time">()}, {"event", what}};
        out.update(more);
        return out;
    }

    void line(nlohmann::ordered_json object, std::span<const std::byte> bytes = {}) {
        if (object["index"] < options_.from || !wants_more()) {
            return;
        }
        ++printed_;
        if (options_.common.json) {
            if (object["event"] == "message") {
                object["length"] = bytes.size();
                object["message"] =
                    std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size());
            }
            return print_json(object);
        }
        std::string text;
        for (const auto& [key, value] : object.items()) {
            const bool is_said =
                key != "index" && key != "event" && key != "time_ns" && value != "" && value != 0;
            text += is_said ? fmt::format(
                                  " {} {}", key, value.is_string() ? value.get<std::string>() : value.dump())
                            : std::string();
        }
        fmt::print("{} {}{}{}{}\n", object["index"].get<std::uint64_t>(), object["event"].get<std::string>(),
            base::printable(text), bytes.empty() ? "" : ": ", printable(bytes));
        std::fflush(stdout);
    }

    const OrderLogOptions& options_;
    OrderState order_;
    std::uint64_t printed_ = 0;
};

int run_log(const OrderLogOptions& options) {
    auto client = connect(options.common, "sequencer");
    if (!client) {
        return report("sequencer log", client.error());
    }
    const auto channel = options.addresses.own_channel(**client);
    if (!channel) {
        return report("sequencer log", channel.error());
    }
    FeedReader reader(**client, {.members = options.addresses.members, .channel = *channel},
        static_cast<std::uint64_t>((*client)->next_correlation_id()));
    Printer printer(options);
    const FeedReader::Handler take = [&](std::span<const std::byte> message, std::int64_t /*position*/) {
        printer.take(message);
        return printer.wants_more();
    };
    while (printer.wants_more() && !stop_requested()) {
        constexpr int kMessages = 256;
        const int taken = reader.poll((*client)->now(), take, kMessages);
        if (reader.error()) {
            return report("sequencer log", *reader.error());
        }
        if (taken > 0) {
            continue;
        }
        if (options.ends_when_live && reader.is_live()) {
            break;
        }
        if (const Status alive = check_client(**client); !alive) {
            return report("sequencer log", alive.error());
        }
        if (!wait_seconds(kPause_s)) {
            break;
        }
    }
    return kExitPass;
}

Run add_sequencer_log(CLI::App& app) {
    auto options = std::make_shared<OrderLogOptions>();
    auto* verb = app.add_subcommand("log", "print the order from its beginning, and keep following it");
    add_common(*verb, options->common);
    add_member_addresses(*verb, options->addresses);
    verb->add_option("--from", options->from, "begin with this index")->capture_default_str();
    verb->add_option("--count", options->count, "stop after this many lines")->check(drivers::positive());
    verb->add_flag("--end", options->ends_when_live, "stop where the order ends now");
    return [options] {
        watch_signals();
        return run_log(*options);
    };
}

}  // namespace

Run add_sequencer(CLI::App& app) {
    auto* sequencer = app.add_subcommand(
        "sequencer", "read a sequencer's order, show its status, and control its applications");
    sequencer->require_subcommand(1);
    const std::vector<std::pair<std::string, Run>> verbs{{"log", add_sequencer_log(*sequencer)},
        {"status", add_sequencer_status(*sequencer)}, {"continue", add_sequencer_continue(*sequencer)},
        {"halt", add_sequencer_halt(*sequencer)}, {"promote", add_sequencer_promote(*sequencer)},
        {"snapshot", add_sequencer_snapshot(*sequencer)}};
    return [sequencer, verbs] {
        const auto chosen = std::ranges::find_if(
            verbs, [&](const auto& verb) { return sequencer->got_subcommand(verb.first); });
        return chosen->second();
    };
}

}  // namespace fulmar::cli
