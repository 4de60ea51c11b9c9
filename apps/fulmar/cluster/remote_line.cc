#include "apps/fulmar/cluster/remote_line.h"

#include <fmt/format.h>
#include <utility>

#include "apps/fulmar/cluster/await_call.h"
#include "operator_client/remote_connection.h"

namespace fulmar::cli {

namespace {

using operator_client::RemoteConnection;

class RemoteLine final : public MemberLine {
  public:
    RemoteLine(ToolClient client, std::unique_ptr<RemoteConnection> connection)
        : MemberLine(*client, *connection, nullptr),
          tool_(std::move(client)),
          remote_(std::move(connection)) {}

    [[nodiscard]] Status turn_to(std::int32_t member) override {
        const std::string lister = reach().advised("cluster status");
        const std::int32_t former = remote_->chosen();
        if (!remote_->choose(member)) {
            return fail(ErrorCode::kGeneric,
                fmt::format("there is no member {}: {} lists the members", member, lister));
        }
        if (const auto own = status(); own && (*own)->get<"memberId">() == member) {
            return Done{};
        }
        remote_->choose(former);
        return fail(ErrorCode::kGeneric,
            fmt::format("member {} does not answer: {} shows whether it runs, and where", member, lister));
    }
    [[nodiscard]] std::string link_refusal() const override { return remote_->link_refusal(); }
    [[nodiscard]] std::map<std::int32_t, MemberStatus> heard() const override { return remote_->heard(); }

  private:
    // In this order: the client ends last.
    ToolClient tool_;
    std::unique_ptr<RemoteConnection> remote_;
};

struct ConnectCall {
    RemoteConnection& connection;
    Duration wait_for_others;

    [[nodiscard]] operator_client::CallProgress<Done> poll(Instant now) {
        return connection.connect(now, wait_for_others);
    }
    [[nodiscard]] static Error interrupted() { return {ErrorCode::kGeneric, "interrupted"}; }
};

}  // namespace

CallResult<std::unique_ptr<MemberLine>> open_remote_line(
    const Common& common, std::string_view verb, const MemberLogin& login, Duration wait_for_others) {
    FULMAR_TRY(client, ToolClient::open(common, verb));
    FULMAR_TRY(options, login.session_options(*client, fmt::format("fulmar-{}", verb)));
    FULMAR_TRY(
        connection, RemoteConnection::create(*client, std::move(options), {.options = login.as_options()}));
    ConnectCall call{*connection, wait_for_others};
    FULMAR_TRY_VOID(await_call(*client, call, nullptr));
    return std::unique_ptr<MemberLine>(
        std::make_unique<RemoteLine>(std::move(client), std::move(connection)));
}

}  // namespace fulmar::cli
