/// What an operator's call to a member returns: an answer, or an error with a cause that programs act on.
/// threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/printable.h"
#include "cluster/operator_schema.h"
#include "fulmar/result.h"
#include "fulmar/sbe/decoder.h"

namespace fulmar::operator_client {

enum class CallCause : std::uint8_t {
    kOther,
    kSilence,      ///< No member has answered in time.
    kDriverEnded,  ///< The caller's media driver has ended. It may have been a member's.
};

/// The public Error has no room for a cause. A function that passes a cause on must return a CallResult.
struct CallError : Error {
    CallCause cause = CallCause::kOther;

    /// Not explicit, so that FULMAR_TRY passes on a plain error.
    CallError(Error error) : Error(std::move(error)) {}
    CallError(CallCause why, std::string text) : Error{ErrorCode::kGeneric, std::move(text)}, cause(why) {}
};

template <class T>
using CallResult = Result<T, CallError>;
/// What a poll returns. The optional is empty while the call goes on.
template <class T>
using CallProgress = CallResult<std::optional<T>>;

template <class T>
[[nodiscard]] bool has_failed_by(const CallResult<T>& result, CallCause cause) {
    return !result && result.error().cause == cause;
}

using AnswerBytes = std::vector<std::byte>;

/// A member's answer of type M. It owns its bytes, and is cheap to copy.
template <class M>
class MemberAnswer {
  public:
    /// errors: the member has refused, or its answer cannot be read.
    [[nodiscard]] static CallResult<MemberAnswer> read(AnswerBytes bytes) {
        auto kept = std::make_shared<const AnswerBytes>(std::move(bytes));
        if (const auto decoder = sbe::Decoder<M>::decode(*kept)) {
            return MemberAnswer(std::move(kept), *decoder);
        }
        const auto refused = sbe::Decoder<cluster::OperatorAnswer>::decode(*kept);
        return fail(ErrorCode::kGeneric,
            refused ? base::printable(refused->template data<"refusal">())
                    : "the member's answer cannot be read: use the `fulmar` of the member's version");
    }

    const sbe::Decoder<M>& operator*() const { return decoder_; }
    const sbe::Decoder<M>* operator->() const { return &decoder_; }

  private:
    MemberAnswer(std::shared_ptr<const AnswerBytes> bytes, const sbe::Decoder<M>& decoder)
        : bytes_(std::move(bytes)), decoder_(decoder) {}

    std::shared_ptr<const AnswerBytes> bytes_;
    sbe::Decoder<M> decoder_;
};

using MemberStatus = MemberAnswer<cluster::StatusAnswer>;

}  // namespace fulmar::operator_client
