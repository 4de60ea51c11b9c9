// The C library's session with a cluster: a ClusterClient whose handlers fill a batch.
#include <utility>

#include "base/looks.h"
#include "drivers/bindings/c/batch.h"
#include "drivers/bindings/c/client.h"
#include "drivers/bindings/c/options.h"
#include "fulmar/cluster_client.h"

namespace fulmar::c {
namespace {

/// Commands and questions each count from 1, so a command's number is made odd and a question's even.
enum class Asking : std::uint8_t { kQuestion = 0, kCommand = 1 };

std::uint64_t number_in_c(std::uint64_t number, Asking asking) {
    return 2 * number - static_cast<std::uint64_t>(asking);
}

template <class T>
T connected(ClusterResult<T> step) {
    if (step) {
        return *std::move(step);
    }
    switch (const ClusterError& error = step.error(); error.cluster_code) {
        case ClusterErrorCode::kTimeout: raise(FULMAR_ENDED, error.message, EndReason::kTimedOut);
        case ClusterErrorCode::kRefused: raise(FULMAR_ENDED, error.message, EndReason::kRefused);
        case ClusterErrorCode::kAuthenticationRejected:
            raise(FULMAR_ENDED, error.message, EndReason::kAuthenticationRejected);
        default: raise(FULMAR_ENDED, error.message, EndReason::kOther);
    }
}

class ClusterObject final : public LoopObject {
  public:
    static constexpr Kind kKind = Kind::kCluster;

    ClusterObject(std::shared_ptr<Loop> owner, const Options& given, const Pin& caller)
        : LoopObject(kKind, std::move(owner)), linger_(given.linger()) {
        ClusterClientOptions options = options_of(given);
        options.egress_channel =
            loop()->await_driver(caller, loop()->now() + loop()->connect_timeout(), true);
        client_ = loop()->client().get();
        const auto connecting = connected(ClusterClient::async_connect(*client_, std::move(options)));
        while (!(session_ = connected(connecting->poll()))) {
            loop()->pause(caller, loop()->now() + base::kUnsteadyLook);
        }
    }
    ~ClusterObject() override {
        (void)guarded([this] { deliver(); });
    }

    fulmar_status ask(std::span<const std::byte> bytes, Asking asking, std::uint64_t* number) {
        const SendResult sent = asking == Asking::kCommand ? session_->send(bytes) : session_->read(bytes);
        if (sent.is_back_pressured()) {
            return refuse(
                FULMAR_BACK_PRESSURED, "too many commands or questions are open: poll until some have ended");
        }
        if (sent.is_bad_length()) {
            return refuse(FULMAR_TOO_LONG,
                "the message has " + std::to_string(bytes.size()) + " bytes, and the session takes " +
                    std::to_string(session_->max_length()) + ": send it in parts, or raise term-length");
        }
        if (!sent) {
            raise_end();
        }
        if (number != nullptr) {
            *number = number_in_c(sent.number(), asking);
        }
        loop()->add_work(1);
        return FULMAR_OK;
    }

    const fulmar_batch& poll() {
        loop()->add_work(session_->poll());
        if (batch_.is_empty() && !session_->is_open()) {
            raise_end();
        }
        unshown_losses_ = 0;
        return batch_.show();
    }

    [[nodiscard]] Instant next_due(Instant now) const override {
        return session_ != nullptr && session_->is_open() ? session_->next_due(now) : Instant::never();
    }

  private:
    void deliver() {
        for (Instant progress_at = loop()->now();
             session_->is_open() && session_->open_commands() > 0 && loop()->now() - progress_at < linger_;) {
            const std::size_t before = session_->open_commands();
            const int work = session_->poll();
            progress_at = session_->open_commands() < before ? loop()->now() : progress_at;
            loop()->idle_in_close(work, next_due(loop()->now()));
        }
        session_->close();
        if (unshown_losses_ > 0) {
            report_left("the session closes, and " + std::to_string(unshown_losses_) +
                        " of its commands may not be applied: await their outcomes first to learn which");
        }
    }

    ClusterClientOptions options_of(const Options& given) {
        ClusterClientOptions options{.ingress_endpoints = loop()->sequencer().members,
            .message_timeout = loop()->connect_timeout(),
            .client_name = loop()->client().options().name,
            .credentials = loop()->sequencer().credentials,
            .on_reply = [this](const ClusterReply& reply) { on_end(reply, Asking::kCommand); },
            .on_answer = [this](const ClusterReply& reply) { on_end(reply, Asking::kQuestion); },
            .on_message =
                [this](const ClusterEgress& message) { (void)batch_.add(to_c({.bytes = message.bytes})); },
            .on_error = [this](const ClusterError& error) { batch_.add_notice(trouble_ = error.message); }};
        const std::int64_t term_length = given.size("term-length").value_or(options.term_length);
        if (term_length > INT32_MAX) {
            given.refuse_value("term-length", "it is a power of two from 64k to 1g");
        }
        options.term_length = static_cast<std::int32_t>(term_length);
        return options;
    }

    void on_end(const ClusterReply& reply, Asking asking) {
        const auto position = static_cast<std::uint64_t>(std::max<std::int64_t>(reply.position, 0));
        Sequenced end{.index = position, .bytes = reply.bytes};
        fulmar_kind kind = reply.outcome == ClusterOutcome::kOk ? FULMAR_ANSWERED : FULMAR_REFUSED;
        std::string_view why = "the session has ended before the answer: ask again in a new one";
        if (asking == Asking::kCommand && reply.outcome != ClusterOutcome::kOk) {
            const bool is_applied = reply.outcome == ClusterOutcome::kForgotten;
            kind = FULMAR_TIMED_OUT;
            unshown_losses_ += is_applied ? 0 : 1;
            end.cause = is_applied ? std::max<std::uint64_t>(position, 1) : 0;
            why = is_applied ? "the command was applied, but the cluster no longer has its reply"
                             : "the session has ended before the reply, so the command may have been applied";
        }
        if (kind != FULMAR_ANSWERED && end.bytes.empty()) {
            end.bytes = std::as_bytes(std::span(why));
        }
        batch_.add(to_c(end, kind)).number = number_in_c(reply.number, asking);
    }

    [[noreturn]] void raise_end() const {
        raise(FULMAR_ENDED, trouble_.empty() ? "the session has ended: open a new one" : trouble_,
            session_->end_reason());
    }

    const Duration linger_;
    std::size_t unshown_losses_ = 0;  // the commands in batch_ that may not be applied
    std::shared_ptr<Client> client_;
    Batch batch_;
    std::string trouble_;  // the last
    std::unique_ptr<ClusterClient> session_;
};

}  // namespace
}  // namespace fulmar::c

using namespace fulmar::c;

fulmar_status fulmar_cluster_open(
    fulmar_client* client, const char* const* options, fulmar_cluster** cluster) {
    return guarded([&] {
        auto& handle = result(cluster);
        const Use<ClientObject> use(client);
        open_handle(std::make_unique<ClusterObject>(
                        use->loop(), Options(options, {"term-length", "linger"}), use.pin()),
            handle);
    });
}

void fulmar_cluster_close(fulmar_cluster* cluster) {
    close_handle(cluster, Kind::kCluster);
}

fulmar_status fulmar_cluster_send(
    fulmar_cluster* cluster, const void* data, size_t length, uint64_t* number) {
    return guarded(
        [&] { return Use<ClusterObject>(cluster)->ask(bytes_at(data, length), Asking::kCommand, number); });
}

fulmar_status fulmar_cluster_read(
    fulmar_cluster* cluster, const void* data, size_t length, uint64_t* number) {
    return guarded(
        [&] { return Use<ClusterObject>(cluster)->ask(bytes_at(data, length), Asking::kQuestion, number); });
}

fulmar_status fulmar_cluster_poll(fulmar_cluster* cluster, const fulmar_batch** batch) {
    return guarded([&] {
        auto& found = empty_batch(batch);
        found = &Use<ClusterObject>(cluster)->poll();
    });
}
