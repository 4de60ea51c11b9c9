/// Something that answers an operator's questions at once: a line to a member, or a simulated member.
#pragma once

#include <utility>

#include "operator_client/call_result.h"
#include "sequencer/leader/control/operator_types.h"

namespace fulmar::watch {

using operator_client::CallCause;
using operator_client::CallResult;
using operator_client::MemberAnswer;
using operator_client::MemberStatus;
using sequencer::StatusTopic;

class StatusSource {
  public:
    /// Waits for the answer, and returns it as it came.  errors: nobody answers in time, or a signal came.
    [[nodiscard]] virtual CallResult<operator_client::AnswerBytes> ask(
        const sequencer::StatusQuestion& question) = 0;

    [[nodiscard]] CallResult<MemberStatus> status() {
        FULMAR_TRY(bytes, ask({StatusTopic::kMember}));
        return MemberStatus::read(std::move(bytes));
    }

  protected:
    ~StatusSource() = default;
};

}  // namespace fulmar::watch
