/// One request to the members at a time. It is asked again for as long as no member can answer it.
/// threads: one.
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

    /// Replaces an open request. A request to one member is not asked again.
    void ask(cluster_client::VisitTarget target, std::vector<std::byte> request) {
        cancel();
        target_ = target;
        request_ = std::move(request);
        id_ = visitor_.ask(target_, request_);
    }
    [[nodiscard]] bool is_open() const { return id_ != 0; }
    void cancel() { visitor_.cancel(std::exchange(id_, 0)); }

    /// Polls the visitor, and returns the result once.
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

    /// Says why there is no result yet. It is empty if nothing is known.
    [[nodiscard]] std::string why_waiting() const {
        std::string why = visitor_.why_waiting(id_);
        return why.empty() ? trouble_ : why;
    }

    /// Whether the members do not know the request, because they are of an older version.
    [[nodiscard]] static bool is_unsupported(const cluster_client::VisitResult& result) {
        return result.fault == cluster::VisitFault::kUnsupported ||
               result.fault == cluster::VisitFault::kUnknown;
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
