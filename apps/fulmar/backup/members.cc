#include "apps/fulmar/backup/members.h"

#include <utility>

#include "apps/fulmar/stream_options.h"

namespace fulmar::cli {

void add_backup_members(CLI::App& verb, Common& common, MemberLogin& login) {
    add_dir(verb, common.dir);
    add_member_login(verb, login, "a client");
}

CLI::Validator backup_name_check() {
    const auto check = [](const std::string& name) -> std::string {
        return cluster::BackupClaims::is_valid_name(name)
                   ? ""
                   : "a backup's name has 1 to " + std::to_string(cluster::BackupClaims::kNameMax) +
                         " bytes and no control character";
    };
    return {check, ""};
}

Result<BackupMembers> BackupMembers::open(const Common& common, const MemberLogin& login, bool is_bulk) {
    FULMAR_TRY(client, ToolClient::open(common, "backup"));
    BackupMembers members(std::move(client), login.timeout());
    FULMAR_TRY(session, login.session_options(members.client(), "backup"));
    members.visitor_ = std::make_unique<cluster_client::Visitor>(
        members.client(), cluster_client::Visitor::Options{session.ingress_endpoints, session.egress_channel,
                              std::move(session.credentials), is_bulk});
    if (const auto& error = members.visitor_->error()) {
        return Unexpected{*error};
    }
    return members;
}

Result<backup::ClaimList> BackupMembers::ask_leader(std::span<const std::byte> request) {
    const cluster_client::VisitId id =
        visitor_->ask(cluster_client::VisitTarget::leader(), request, timeout_);
    Waiter waiter(*client_);
    do {
        visitor_->poll(client_->now());
        if (const auto result = visitor_->take(id)) {
            return result->is_ok() ? backup::decode_claim_list(result->bytes)
                                   : fail(ErrorCode::kGeneric, result->text);
        }
        FULMAR_TRY_VOID(check_client(*client_));
    } while (await_news(waiter));
    return fail(ErrorCode::kGeneric, "interrupted before the leader answered");
}

Result<backup::ClaimList> BackupMembers::list_claims() {
    return ask_leader(cluster::encode_visit<cluster::ListBackups>([](auto&) {}));
}

}  // namespace fulmar::cli
