/// Holds one open request to the members, and repeats that request until a member can answer.
/// threads: single-threaded.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster_client/visitor.h"
#include "fulmar/time.h"
#include "sequencer/application/ending.h"

namespace fulmar::sequencer {

class Question {
  public:
    /// The visitor outlives the question.
    explicit Question(cluster_client::Visitor& visitor) : visitor_(visitor) {}
    ~Question() { cancel(); }
    Question(const Question&) = delete;
    Question& operator=(const Question&) = delete;

    /// Sends a request, and cancels any open one. Only a request to any member is repeated.
    void ask(cluster_client::VisitTarget target, std::vector<std::byte> request) {
        cancel();
        target_ = target;
        request_ = std::move(request);
        id_ = visitor_.ask(target_, request_);
    }
    [[nodiscard]] bool is_open() const { return id_ != 0; }
    void cancel() { visitor_.cancel(std::exchange(id_, 0)); }

    /// Polls the visitor. Returns the request's result exactly once, when it has arrived.
    [[nodiscard]] std::optional<cluster_client::VisitResult> poll(Instant now) {
        using cluster::VisitFault;
        (void)visitor_.poll(now);
        auto result = is_open() ? visitor_.take(id_) : std::nullopt;
        if (!result) {
            return std::nullopt;
        }
        id_ = 0;
        const bool is_transient =
            result->fault == VisitFault::kAgain || result->fault == VisitFault::kUnreachable;
        if (is_transient && target_.kind == cluster_client::VisitTarget::Kind::kAny) {
            trouble_ = std::move(result->text);
            id_ = visitor_.ask(target_, request_);
            return std::nullopt;
        }
        trouble_.clear();
        return result;
    }

    /// Explains why there is no result yet. It is empty if the reason is unknown.
    [[nodiscard]] std::string why_waiting() const {
        std::string why = visitor_.why_waiting(id_);
        return why.empty() ? trouble_ : why;
    }

    /// Returns the error for a result with a fault.
    [[nodiscard]] Ending ending_of(const cluster_client::VisitResult& result) const {
        switch (result.fault) {
            case cluster::VisitFault::kGone: return {EndReason::kLogPurged, result.text};
            case cluster::VisitFault::kOtherHistory: return {EndReason::kOtherHistory, result.text};
            case cluster::VisitFault::kNotLoggedIn: return {EndReason::kAuthenticationRejected, result.text};
            default: return {visitor_.error() ? EndReason::kInvalidOptions : EndReason::kOther, result.text};
        }
    }

  private:
    cluster_client::Visitor& visitor_;
    cluster_client::VisitTarget target_;
    std::vector<std::byte> request_;
    cluster_client::VisitId id_ = 0;
    std::string trouble_;  ///< why the last attempt has failed
};

}  // namespace fulmar::sequencer
