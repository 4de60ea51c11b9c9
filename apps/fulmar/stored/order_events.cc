#include "apps/fulmar/stored/order_events.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "apps/fulmar/stored/order_notes.h"
#include "base/utc_text.h"
#include "fulmar/sbe/dispatch.h"
#include "sequencer/order/order_state.h"
#include "sequencer/order/refusal.h"
#include "sequencer/order/sequenced.h"
#include "sequencer/order/state_at.h"

namespace fulmar::cli {

/// Has one overload for each kind of event.
class OrderEvents::Describer {
  public:
    Describer(OrderEvents& events, const Taker& taker)
        : events_(events), event_(events.event_), taker_(taker) {}

    /// Returns false if the batch is malformed.
    [[nodiscard]] bool describe(
        const sbe::Decoder<sequencer::Batch>& batch, std::span<const std::byte> messages) {
        if (!sequencer::is_sound(messages, batch.get<"count">())) {
            return false;
        }
        const std::string from = events_.name(batch.get<"source">());
        sequencer::each_message(batch, messages, [&](const Sequenced& message) {
            begin(message.index, message.time_ns, "message");
            add_source("from", from);
            add("epoch", batch.get<"epoch">());
            add("sequence", message.sequence);
            add("to", message.to == kEverybody ? "" : events_.name(message.to));
            add("cause", message.cause);
            event_.cause = message.cause;
            event_.bytes = message.bytes;
            event_.from = message.from;
            event_.to = message.to;
            end();
        });
        return true;
    }

    void describe(const sbe::Decoder<sequencer::StateHash>& event, const sequencer::StateAt& state) {
        begin(event.get<"index">(), event.get<"time">(), "state");
        add_writer(event);
        add("replica", event.data<"replica">());
        add("at", state.index);
        add("hash", fmt::format("{:016x}", state.hash));
        if (state.is_running) {
            add("function", "running_hash");
        }
        end();
    }

    template <class M>
    void describe(const sbe::Decoder<M>& event) {
        begin(event.template get<"index">(), event.template get<"time">(), "");
        event_.kind = fill(event);
        end();
    }

  private:
    void begin(std::uint64_t index, std::int64_t time_ns, std::string_view kind) {
        event_.index = index;
        event_.time_ns = time_ns;
        event_.kind = kind;
        event_.source.clear();
        event_.subjects.clear();
        event_.cause = 0;
        event_.details.clear();
        event_.bytes.reset();
    }
    void add(std::string_view key, std::uint64_t number) { event_.details.push_back({key, number}); }
    void add(std::string_view key, std::string_view text) {
        event_.details.push_back({key, std::string(text)});
    }
    void add_source(std::string_view key, std::string_view name) {
        event_.source = name;
        add(key, name);
    }
    template <class M>
    void add_writer(const sbe::Decoder<M>& event) {
        add_source("from", events_.name(event.template get<"source">()));
    }
    template <class M>
    void add_replica(const sbe::Decoder<M>& event) {
        add_writer(event);
        add("replica", event.template data<"replica">());
        add("at", event.template get<"atIndex">());
    }
    void end() {
        if (!events_.note_.empty()) {
            add("note", std::exchange(events_.note_, {}));
            event_.subjects = std::exchange(events_.subjects_, {});
        }
        taker_(event_);
    }

    // Each of these adds the details, and returns the kind of the event.

    std::string_view fill(const sbe::Decoder<sequencer::Opened>& event) {
        const std::string_view name = event.data<"name">();
        if (events_.is_naming_ && !events_.knows(name) &&
            events_.names_.size() < sequencer::OrderState::kSourcesMax) {
            events_.names_.emplace_back(name);
        }
        // A gateway has no replica, and uses that field for the step of its opening.
        const std::string_view told = event.data<"replica">();
        const bool is_gateway = event.get<"kind">() == sequencer::SourceKind::kGateway;
        add_source("from", name);
        add("replica", is_gateway ? "" : told);
        add("step", is_gateway ? told : "");
        return "opened";
    }
    std::string_view fill(const sbe::Decoder<sequencer::Gone>& event) {
        add_writer(event);
        add("epoch", event.get<"epoch">());
        return event.get<"reason">() == sequencer::GoneReason::kHalted ? "halted" : "gone";
    }
    std::string_view fill(const sbe::Decoder<sequencer::Refused>& event) {
        add_writer(event);
        add("epoch", event.get<"epoch">());
        add("sequence", event.get<"sequence">());
        add("count", event.get<"count">());
        add("reason", sequencer::explain(event.get<"reason">(), event.data<"awaited">()));
        return "refused";
    }
    std::string_view fill(const sbe::Decoder<sequencer::Tick>& /*event*/) {
        if (events_.note_.empty() && !events_.records_.empty()) {
            const cluster::CommandRecord& record = events_.records_.front();
            add("by", record.author);
            add("stage", to_string(record.stage));
            add("recorded", base::utc_text(record.time_ns));
            add("command", record.command);
            event_.subjects.push_back(record.subject);
            events_.records_.pop_front();
        }
        return "tick";
    }
    std::string_view fill(const sbe::Decoder<sequencer::Diverged>& event) {
        add_replica(event);
        return "diverged";
    }
    std::string_view fill(const sbe::Decoder<sequencer::Snapshot>& event) {
        add_replica(event);
        add("position", static_cast<std::uint64_t>(std::max<std::int64_t>(event.get<"position">(), 0)));
        return "snapshot";
    }
    std::string_view fill(const sbe::Decoder<sequencer::Instruction>& event) {
        add_source("of", event.data<"application">());
        add("replica", event.data<"replica">());
        const sequencer::ControlVerb verb = event.get<"verb">();
        return verb == sequencer::ControlVerb::kPromote    ? "promote"
               : verb == sequencer::ControlVerb::kContinue ? "continue"
                                                           : "take snapshot";
    }

    OrderEvents& events_;
    OrderEvent& event_;
    const Taker& taker_;
};

bool OrderEvents::knows(std::string_view name) const {
    return std::ranges::find(names_, name) != names_.end();
}

std::string OrderEvents::name(SourceId id) const {
    return id == 0 || id > names_.size() ? std::to_string(id) : names_[id - 1U];
}

Status OrderEvents::take(std::span<const std::byte> message, const Taker& taker) {
    const auto header = sbe::read_header<sequencer::SequencerSchema>(message);
    if (!header) {
        if (const std::string note = note_of_entry(message); !note.empty()) {
            note_ += (note_.empty() ? "" : "; ") + note;
            subjects_.push_back(subject_of_entry(message));
        }
        if (auto record = cluster::record_in(message)) {
            records_.push_back(*std::move(record));
        }
        return Done{};
    }
    Describer describer(*this, taker);
    bool is_sound = true;
    const sbe::Error error =
        sbe::dispatch<sequencer::LogEvents>(message, [&]<class M>(const sbe::Decoder<M>& event) {
            if constexpr (std::is_same_v<M, sequencer::Batch>) {
                event_.is_of_timer = (header->version & sequencer::kOfTimers) != 0;
                is_sound = describer.describe(event, message.subspan(event.encoded_length()));
            } else if constexpr (std::is_same_v<M, sequencer::StateHash>) {
                describer.describe(event, sequencer::state_of(event, message));
            } else {
                describer.describe(event);
            }
        });
    if (error.fault != sbe::Fault::kNone || !is_sound) {
        return fail(ErrorCode::kGeneric,
            fmt::format("the event after index {}, of template {}, is damaged or of a newer version: read "
                        "another copy of the log, or use the members' version of this program",
                event_.index, header->template_id));
    }
    return Done{};
}

}  // namespace fulmar::cli
