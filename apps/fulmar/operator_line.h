/// Questions to the member whose media driver has this directory, over shared memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "apps/fulmar/command.h"
#include "cluster/operator_schema.h"
#include "fulmar/client.h"

namespace fulmar::cli {

class OperatorLine {
  public:
    [[nodiscard]] static Result<OperatorLine> open(
        const Common& common, std::string_view verb, double timeout_s);

    /// Waits for the answer, which is returned as it came. member: whom the verb is about.
    /// errors: nobody answers in time, or a signal came.
    [[nodiscard]] Result<std::vector<std::byte>> ask(cluster::OperatorVerb verb, std::int32_t member);
    /// A new leader takes commands only when the first event of its term is committed. This waits for that,
    /// at most for the timeout.  errors: as for ask().
    [[nodiscard]] Status await_term_begun();

  private:
    OperatorLine() = default;

    // In this order: the client ends last.
    std::unique_ptr<Client> client_;
    std::unique_ptr<Subscription> answers_;
    std::unique_ptr<ExclusivePublication> requests_;
    double timeout_s_ = 0;
};

}  // namespace fulmar::cli
