// Draws the changes of a folder that leave its hosts as they are.
#include <fmt/format.h>

#include "tests/sim/site/cluster.h"
#include "tests/sim/site/desk.h"

namespace fulmar::site::model {
namespace {

Status status_of(const auto& result) {
    return result ? Status(Done{}) : Unexpected{result.error()};
}

}  // namespace

void Desk::draw_verb() {
    switch (run_->up_to(3)) {
        case 0: draw_client(); break;
        case 1: draw_rotation(); break;
        case 2: draw_certificates(); break;
        default: draw_build();
    }
}

void Desk::draw_build() {
    const auto version = static_cast<std::uint32_t>(run_->chance(0.7) ? 1 : 2);
    if (const std::string name = Build{kApplication, version}.name(); run_->chance(0.15)) {
        change("site remove " + name, [&](Site& site) { return site.remove(name); });
    } else if (run_->chance(0.3)) {
        run_->count("bad_build");
        put_build(version, run_->chance(0.7) ? kNeverLive : kBroken);
    } else {
        put_build(version, "sound");
    }
}

void Desk::draw_client() {
    const std::string name = run_->one_of(Words{"teller", "feed", "olga", "rita"});
    const bool is_tenant = run_->chance(0.2);
    change((folder.has(name) ? "site remove " : "secure add ") + name, [&](Site& site) -> Status {
        if (site.role_of(name)) {
            return site.remove(name);
        }
        if (name == "olga" || name == "rita") {
            return site.add_user(name, name == "olga" ? LinkRole::kOperator : LinkRole::kReader);
        }
        FULMAR_TRY_VOID(site.add_gateway(name, is_tenant));
        site.description().gateway(name)->machines = {draw_machine(*run_)};
        return Done{};
    });
}

void Desk::draw_rotation() {
    const std::string login = run_->one_of(Words{"", "backup", kApplication, "teller"});
    change("site rotate " + login,
        [&](Site& site) { return status_of(login.empty() ? site.rotate_key() : site.rotate_login(login)); });
}

void Desk::draw_certificates() {
    const auto kind = static_cast<std::size_t>(folder.has(kAuthorityFolder) ? run_->up_to(3) : 0);
    change(fmt::format("secure {}", Words{"round", "renew", "renew --token", "rotate-authority"}.at(kind)),
        [&](Site& site) -> Status {
            Keyring ring = site.keyring();
            switch (kind) {
                case 1: return ring.renew(run_->one_of(ring.dirs()), kCertificateDays);
                case 2: return ring.replace_token();
                case 3: return status_of(ring.rotate_authority());
                default: break;
            }
            const int round = static_cast<int>(site.description().round);
            const bool goes_back = site.description().round == layout::LinkMode::kRequire ||
                                   (site.description().is_sealed() && run_->chance(0.3));
            site.set_round(static_cast<layout::LinkMode>(round + (goes_back ? -1 : 1)));
            return begin_step(folder);
        });
}

void Desk::draw_denial() {
    if (!folder.has(kAuthorityFolder)) {
        draw_client();
        return;
    }
    const std::string peer =
        run_->one_of(Words{"teller.gateway.prod", "eve.reader.prod", "max.reader.prod", "eve.reader.prod"});
    bool denies = true;
    if (change("secure deny " + peer, [&](Site& site) {
            denies = run_->chance(site.denials().contains(peer) ? 0.2 : 0.9);
            return status_of(site.set_denied(peer, denies));
        })) {
        run_->count("denial");
        run_->note(denies ? "  it is denied" : "  it is admitted");
        if (denies) {
            ended.erase(peer);
        } else {
            ended.insert(peer);
        }
    }
}

void Desk::edit_in_both_places(const std::string& file) {
    Desk trial = *this;
    trial.set_key(file, "term-length", "1m");
    trial.set_key(kDescriptionFile, "settings.term-length", "2m");
    run_->count("edit_refused");
    run_->require(!Site::open(trial.folder), "a key has changed in both places, and no verb refuses that");
}

void Desk::draw_hand_edit() {
    const Description site = described();
    const Member& host = *run_->one_of(site.hosts());
    const std::string value = fmt::format("{}ms", 100 + run_->up_to(2));
    const std::string client =
        site.gateways.empty() || run_->chance(0.4) ? "backup" : run_->one_of(site.gateways).name;
    run_->count("hand_edit");
    switch (run_->up_to(8)) {
        case 0: edit(settings_file_of(host), "election-timeout", value); break;
        case 1:
            for (const Member* member : site.hosts()) {
                edit(settings_file_of(*member), "election-timeout", value);
            }
            break;
        case 2: edit(client + "/machines", "machines", draw_machine(*run_)); break;
        case 3:
            edit(client == "backup" ? "backup/etc/fulmar-backup-prod.env"
                                    : fmt::format("{0}/etc/fulmard-prod.{0}.toml", client),
                "LINGER", value);
            break;
        case 4:
            edit(host.folder() + "/units/fulmar-node@prod.service.d/local.conf", "",
                "[Service]\nRestartSec=" + value + "\n");
            break;
        case 5: edit_in_both_places(settings_file_of(host)); break;
        default: edit_all_hosts("heartbeat", run_->chance(0.1) ? kBroken : value);
    }
}

}  // namespace fulmar::site::model
