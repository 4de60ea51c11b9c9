/// The loop in which the tool waits for a call of lib/operator_client.
#pragma once

#include <utility>

#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/stream_options.h"
#include "operator_client/call_result.h"

namespace fulmar::cli {

/// Polls `call` until it has a result, or a signal comes. With `driver`, the end of the client's driver ends
/// the wait too.
template <class Call>
[[nodiscard]] auto await_call(Client& client, Call& call, DriverCheck* driver) {
    using Value = typename decltype(call.poll(Instant{}))::value_type::value_type;
    return [&]() -> operator_client::CallResult<Value> {
        Waiter waiter(client);
        for (;;) {
            FULMAR_TRY(value, call.poll(client.now()));
            if (value) {
                return *std::move(value);
            }
            if (driver != nullptr) {
                FULMAR_TRY_VOID(driver->poll(client));
            }
            if (!await_news(waiter)) {
                return Unexpected{call.interrupted()};
            }
        }
    }();
}

}  // namespace fulmar::cli
