// `fulmar secure`, for the folder of `fulmar init` and for one that has only secure-dirs.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>

#include "apps/fulmar/site/outcome.h"
#include "apps/fulmar/site/secure_status.h"
#include "apps/fulmar/site/verbs.h"
#include "config/advice.h"
#include "config/text.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::cli {
namespace {

/// A deployment that was made by hand has its round in this file.
constexpr const char* kRoundFile = "round";
constexpr const char* kOwnDir = "admin.secure";

struct SecureOptions : FolderOptions {
    std::string role;
    std::string name;
    std::vector<std::string> names;
    std::vector<std::string> addresses;
    std::vector<std::string> applications;
    std::string round;
    site::Member host;  // what a new member has beside its address
    std::vector<std::string> further_hosts;
    int days = site::kCertificateDays;
    bool undoes = false;
    bool is_confirmed = false;
    bool replaces_token = false;
};

class Deployment {
  public:
    explicit Deployment(const SecureOptions& options) : options_(options), folder_(options.dir) {
        drivers::keep_keys_out_of_core_files();
    }

    /// Only the first secure-dir, or the first round of a site, needs none to be there.
    [[nodiscard]] Status open(bool may_be_new);
    [[nodiscard]] Status save() {
        FULMAR_TRY_VOID(render());
        return folder_.commit();
    }
    [[nodiscard]] int show();

    [[nodiscard]] Result<SiteOutcome> add();
    [[nodiscard]] Result<SiteOutcome> renew();
    [[nodiscard]] Result<SiteOutcome> deny();
    [[nodiscard]] Result<SiteOutcome> rotate_authority();
    [[nodiscard]] Result<SiteOutcome> set_round();

  private:
    [[nodiscard]] Status render() { return site_ ? site_->save(present_author()) : Done{}; }
    [[nodiscard]] site::Keyring keyring();
    [[nodiscard]] std::optional<layout::LinkMode> round() const;
    /// Sets `driver` to the host's subfolder.
    [[nodiscard]] Result<SiteOutcome> add_host(std::string& driver);
    [[nodiscard]] Result<SiteOutcome> add_to_site(LinkRole role);
    [[nodiscard]] Result<SiteOutcome> add_secure_dir(LinkRole role);
    /// Warns if a new certificate cannot name this host. last_step: what the remedy needs after a rotation.
    void warn_if_unnamed(const std::string& host, const std::string& last_step = "");
    /// Returns what the operator must know of the tenant that was added.
    [[nodiscard]] std::string tenant_advice();
    /// errors: that driver is denied, so its folder is of no use.
    [[nodiscard]] Status check_not_denied(const std::string& driver);
    /// errors: denying those secure-dirs would leave nobody to ask, or no quorum to answer.
    [[nodiscard]] Status check_denial(const std::string& peer, const std::vector<std::string>& named);
    [[nodiscard]] Status begin_round(layout::LinkMode last, layout::LinkMode next);
    /// Adds how the changed files reach their drivers.
    [[nodiscard]] SiteOutcome to_deliver(const std::string& text) const;

    const SecureOptions& options_;
    site::Folder folder_;
    std::optional<site::Site> site_;
};

Status Deployment::open(bool may_be_new) {
    lock_folder(options_);
    if (folder_.is_site()) {
        FULMAR_TRY(opened, open_site(options_, folder_));
        site_ = std::move(opened);
        return Done{};
    }
    if (!may_be_new && keyring().dirs().empty()) {
        return fail(ErrorCode::kGeneric,
            options_.dir +
                " has no folder NAME.secure that this user can read: give the folder of `fulmar init`, or begin with `fulmar secure add`");
    }
    return Done{};
}

int Deployment::show() {
    const Status opened = open(keyring().is_secure_dir());
    return opened ? show_secure_status(options_, keyring(), round())
                  : report("secure status", opened.error());
}

site::Keyring Deployment::keyring() {
    std::error_code unknown;
    return site_ ? site_->keyring(options_.further_hosts)
                 : site::Keyring::hand_made(folder_,
                       std::filesystem::weakly_canonical(options_.dir, unknown).filename(),
                       options_.further_hosts.empty() ? options_.addresses : options_.further_hosts);
}

std::optional<layout::LinkMode> Deployment::round() const {
    return site_ ? site_->description().round
                 : drivers::find_link_mode(config::trimmed(folder_.text_of(kRoundFile)));
}

SiteOutcome Deployment::to_deliver(const std::string& text) const {
    if (!site_) {
        return {text + ". Copy the changed folders to their drivers, which need no restart"};
    }
    std::vector<std::string> users = site_->description().users();
    std::erase_if(users, [ring = site_->keyring()](const std::string& user) {
        return !ring.role_in(fmt::format("{0}/{0}{1}", user, site::kSecureSuffix));
    });
    return {
        users.empty() ? text : fmt::format("{}. Hand out new copies of: {}", text, fmt::join(users, ", ")),
        {options_.word("deploy")}};
}

Status Deployment::check_not_denied(const std::string& driver) {
    const site::Keyring ring = keyring();
    const auto dir = ring.dir_of(driver);
    if (!dir || !ring.is_denied(*dir)) {
        return Done{};
    }
    if (!site::Folder(options_.dir).has(*dir)) {
        return fail(ErrorCode::kGeneric,
            fmt::format("a pattern in a `deny` line matches {}: remove it with `fulmar secure deny --undo`",
                ring.certificate_in(*dir).value_or(site::CertificateFacts{}).subject.name));
    }
    return fail(ErrorCode::kGeneric,
        site_ && site_->role_of(driver) != LinkRole::kMember
            ? fmt::format(
                  "{0} is denied: run `fulmar site remove {1} {0}`, and add it again for a new key, login and name",
                  driver, options_.word())
            : fmt::format("{} is denied: remove {}, and add it again for a new key and certificate", driver,
                  options_.word(*dir)));
}

void Deployment::warn_if_unnamed(const std::string& host, const std::string& last_step) {
    if (const Status may_sign = keyring().check_may_sign(host); !may_sign) {
        fmt::print(stderr,
            "fulmar secure add: warning: the links will work, but browsers and Prometheus will refuse this host's https, because {}{}\n",
            may_sign.error().message, last_step);
    }
}

Result<SiteOutcome> Deployment::add_secure_dir(LinkRole role) {
    FULMAR_TRY_VOID(drivers::check_name("a driver's name", options_.name));
    const std::string dir = options_.name + std::string(site::kSecureSuffix);
    site::Keyring ring = keyring();
    const bool is_first = ring.dirs().empty();
    if (!folder_.has(dir)) {
        FULMAR_TRY_VOID(ring.add(dir, role, options_.addresses));
        for (const std::string& address : options_.addresses) {
            warn_if_unnamed(address, ", then remove " + options_.word(dir) + " and add it again");
        }
    } else if (const auto had = ring.role_in(dir); had && *had != role) {
        return fail(ErrorCode::kGeneric, fmt::format("{} has the role {} already: choose another name",
                                             options_.name, link_role_name(*had)));
    }
    FULMAR_TRY_VOID(check_not_denied(options_.name));
    return SiteOutcome{fmt::format("{}Copy {} to its machine, and name it as the driver's secure-dir{}{}",
        is_first ? options_.word(site::kAuthorityFolder) +
                       " is the deployment's authority, and goes to no machine. "
                 : "",
        options_.word(dir), missing_certificates(ring),
        round() ? ""
                : ". If the drivers run in the clear now, begin with `fulmar secure round " +
                      options_.word() + " accept`")};
}

Result<SiteOutcome> Deployment::add_host(std::string& driver) {
    FULMAR_TRY(host, site::parse_host(options_.name));
    site::Member member = options_.host;
    member.host = host;
    FULMAR_TRY(id, site_->add_host(member));
    driver = site::host_folder(id);
    warn_if_unnamed(site_->description().member_of(driver)->page_host());
    const std::string deploy = options_.word("deploy");
    if (folder_.has(driver + site::kDeployedFile)) {
        return SiteOutcome{
            fmt::format(
                "{} is known as member {}. If that has left the cluster, add and promote it afterwards",
                host.name, id),
            {deploy}};
    }
    if (!site_->description().member_of(driver)->is_learner) {
        return SiteOutcome{fmt::format("{} is member {} already", host.name, id), {deploy}};
    }
    const std::string& port = site_->description().member_of(driver)->port;
    const bool lacks_ssh = !port.empty() && port != "udp" && member.ssh.empty();
    return SiteOutcome{
        fmt::format("{} is to be member {}{}{}", host.name, id, port.empty() ? "" : ", on the port " + port,
            lacks_ssh ? ". The kernel does not have that address, so first give it an `ssh` in site.toml"
                      : ""),
        {fmt::format("{} {}", deploy, driver),
            fmt::format("fulmar cluster add {} {} --cluster {}", id, config::shell_word(host.address()),
                options_.word()),
            fmt::format("fulmar cluster promote {} --cluster {}", id, options_.word()), deploy}};
}

Result<SiteOutcome> Deployment::add_to_site(LinkRole role) {
    if (!options_.addresses.empty()) {
        return fail(
            ErrorCode::kGeneric, "--address is for a deployment that was made by hand: give a host as NAME");
    }
    const std::string deploy = options_.word("deploy");
    const std::string& name = options_.name;
    std::string driver = name;
    SiteOutcome outcome;
    if (role == LinkRole::kMember) {
        FULMAR_TRY(added, add_host(driver));
        outcome = std::move(added);
    } else if (role == LinkRole::kGateway || role == LinkRole::kTenant) {
        if (site_->role_of(name) != role) {
            FULMAR_TRY_VOID(site_->add_gateway(name, role == LinkRole::kTenant));
        }
        outcome = {fmt::format("'{}' has a login and a folder", name),
            {deploy, fmt::format("{} {} MACHINE", deploy, name)}};
    } else {
        FULMAR_TRY_VOID(
            site_->role_of(name) == role && name != "backup" ? Done{} : site_->add_user(name, role));
        outcome = {fmt::format("Give the folder {} to its owner, who names it in FULMAR_CLUSTER",
                       options_.word(name)),
            {deploy}};
    }
    FULMAR_TRY_VOID(render());
    FULMAR_TRY_VOID(check_not_denied(driver));
    outcome.text += !site_->description().is_sealed() ? ". The deployment is plain, so it has no certificate"
                                                      : missing_certificates(keyring());
    return outcome;
}

std::string Deployment::tenant_advice() {
    const site::Keyring ring = keyring();
    const auto dir = ring.dir_of(options_.name);
    const auto facts = dir ? ring.certificate_in(*dir) : std::nullopt;
    const std::string name = facts ? facts->subject.name : options_.name;
    const std::string label = name.substr(0, name.find('.'));
    const std::string limits =
        label == options_.name
            ? ""
            : fmt::format(
                  "The limits of '{}' do not hold for it, so give them again by `fulmar sequencer limit {}` before you hand out the key. ",
                  options_.name, label);
    return fmt::format(
        ". Its gateways' names must begin with '{0}.'. {2}Upgrade first: members up to 0.5.0 let a tenant write to every application, and the log needs `fulmar cluster upgrade`{1}",
        label,
        site_ ? ""
              : ". Then give the members their changed `roles` and `tenants`, and set `secure` to require",
        limits);
}

Result<SiteOutcome> Deployment::add() {
    const LinkRole role = find_link_role(options_.role).value_or(LinkRole::kReader);
    const site::Member& host = options_.host;
    if ((!site_ || role != LinkRole::kMember) &&
        (!host.ssh.empty() || !host.port.empty() || !host.cpus.empty() || !host.zone.empty())) {
        return fail(ErrorCode::kGeneric,
            "--ssh, --port, --cpus and --zone are for a member of a folder of `fulmar init`: leave them out");
    }
    const bool has_reach = !options_.applications.empty();
    if (has_reach && role != LinkRole::kTenant) {
        return fail(ErrorCode::kGeneric,
            "--application is for a tenant, since other roles are not confined: leave it out");
    }
    const bool is_new = !keyring().dir_of(options_.name);
    FULMAR_TRY(outcome, site_ ? add_to_site(role) : add_secure_dir(role));
    if (has_reach) {
        FULMAR_TRY(dir, keyring().dir_of(options_.name));
        FULMAR_TRY_VOID(keyring().set_reach(dir, options_.applications));
    } else if (is_new && role == LinkRole::kTenant) {
        return fail(ErrorCode::kGeneric,
            "a new tenant reaches no application: name each with --application; see \"Name a tenant's applications\" in CHANGELOG.md");
    }
    outcome.text += role == LinkRole::kTenant ? tenant_advice() : "";
    return outcome;
}

Result<SiteOutcome> Deployment::renew() {
    site::Keyring ring = keyring();
    if (options_.replaces_token) {
        FULMAR_TRY_VOID(site_ && !site_->description().is_sealed() ? ring.keep_plain_token() : Done{});
        FULMAR_TRY_VOID(ring.replace_token());
        return to_deliver("The pages have a new token, which Prometheus and browsers need too");
    }
    std::vector<std::string> dirs;
    for (const std::string& name : options_.names) {
        FULMAR_TRY(dir, ring.dir_of(name));
        dirs.push_back(dir);
    }
    std::vector<std::string> left;
    for (const std::string& dir : options_.names.empty() ? ring.dirs() : std::vector<std::string>()) {
        (ring.is_own(dir) && ring.role_in(dir) ? dirs : left).push_back(dir);
    }
    if (dirs.empty()) {
        return fail(ErrorCode::kGeneric,
            "no certificate is from this folder's authority: put new key.pem and certificate.pem into the folders yourself");
    }
    std::string denials;
    for (const std::string& dir : dirs) {
        const bool was_denied = ring.is_denied(dir);
        FULMAR_TRY_VOID(ring.renew(dir, options_.days));
        if (ring.is_denied(dir)) {
            denials += fmt::format(
                ". {} is still denied by its name, and `fulmar secure add` says how it gets another", dir);
        } else if (was_denied) {
            denials += fmt::format(". Only the former certificate of {} stays denied", dir);
        }
    }
    return to_deliver(fmt::format("{} a new key, and a certificate for {} days{}{}",
        dirs.size() == 1 ? dirs.front() + " has" : fmt::format("{} drivers have", dirs.size()), options_.days,
        denials,
        left.empty() ? ""
                     : fmt::format(". These are denied or from another authority, and stay: {}",
                           fmt::join(left, ", "))));
}

Status Deployment::check_denial(const std::string& peer, const std::vector<std::string>& named) {
    const site::Keyring ring = keyring();
    const auto is_named = [&](const std::string& dir) { return std::ranges::count(named, dir) > 0; };
    std::vector<std::string> members = ring.dirs();
    std::erase_if(members, [&](const std::string& dir) {
        return (site_ && dir == kOwnDir) || ring.granted_in(dir) != LinkRole::kMember;
    });
    std::vector<std::string> left = members;
    std::erase_if(left, [&](const std::string& dir) { return ring.is_denied(dir); });
    const bool names_member = std::erase_if(left, is_named) > 0;

    const bool names_all = names_member && left.empty();
    if (names_all || (site_ && is_named(kOwnDir))) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "denying {} would lock out {}: if a key is lost, renew it, deploy, and deny the former "
                "certificate by its fingerprint, which `fulmar secure status --json` shows now",
                peer, names_all ? "all members" : "this folder's own certificate"));
    }
    // The folder cannot tell which members the cluster has removed.
    if (names_member && 2 * left.size() <= members.size() && !options_.is_confirmed) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "denying {} would leave {} of {} members, which stops the cluster: first remove it and "
                "the denied ones with `fulmar cluster remove`, and then repeat this with --yes",
                peer, left.size(), members.size()));
    }
    return Done{};
}

Result<SiteOutcome> Deployment::deny() {
    site::Keyring ring = keyring();
    std::string peer = options_.name;
    if (const site::Member* const host = site_ ? site_->description().member_of(peer) : nullptr;
        host != nullptr && !host->to_deny.empty()) {
        peer = host->to_deny;
    } else if (peer.find_first_of(".:") == std::string::npos || ring.dirs().empty()) {
        FULMAR_TRY(dir, ring.dir_of(peer));
        peer = ring.certificate_in(dir).value_or(site::CertificateFacts{}).subject.name;
    }
    const std::vector<std::string> named = ring.dirs_named_by(peer);
    FULMAR_TRY_VOID(options_.undoes ? Done{} : check_denial(peer, named));
    FULMAR_TRY(has_changed,
        site_ ? site_->set_denied(peer, !options_.undoes) : ring.set_denied(peer, !options_.undoes));
    if (options_.undoes) {
        const auto denied = std::find_if(
            named.begin(), named.end(), [&](const std::string& dir) { return ring.is_denied(dir); });
        if (denied == named.end()) {
            return to_deliver(fmt::format("No `deny` line names {}{}", peer,
                has_changed ? " any more, so old copies of its key work again" : ""));
        }
        const std::string rest =
            fmt::format("another `deny` line in {} covers it: give that line's word to --undo",
                options_.word(*denied + "/roles"));
        if (!has_changed) {
            return fail(ErrorCode::kGeneric, fmt::format("{} stays denied, because {}", peer, rest));
        }
        return to_deliver(fmt::format("The denial of {} is removed, but {}", peer, rest));
    }
    if (named.empty() && site_ &&
        std::ranges::count(site_->description().members, peer, &site::Member::to_deny) > 0) {
        return to_deliver(peer + " is denied before it has left the cluster");
    }
    if (named.empty()) {
        return to_deliver(fmt::format(
            "No driver of this folder has the name or certificate {}. It has a `deny` line all the same, which --undo removes if it is misspelt",
            peer));
    }
    const bool is_tenant = std::ranges::all_of(
        named, [&](const std::string& dir) { return ring.granted_in(dir) == LinkRole::kTenant; });
    return to_deliver(fmt::format("{} is denied{}{}", peer, has_changed ? "" : " already",
        is_tenant ? ""
                  : fmt::format(". It knows the pages' token until you run `fulmar secure renew {} --token`",
                        options_.word())));
}

Result<SiteOutcome> Deployment::rotate_authority() {
    FULMAR_TRY(step, keyring().rotate_authority());
    SiteOutcome outcome = to_deliver(
        step == site::Rotation::kAccepted ? "Step 1 of 3: all drivers are to trust a new authority too"
        : step == site::Rotation::kUsed   ? "Step 2 of 3: the certificates are from the new authority"
                                          : "Step 3 of 3: all drivers are to refuse the former authority");
    if (!site_) {
        outcome.next.push_back("rm " + options_.word(site::kUndeployed));
    }
    if (step != site::Rotation::kFormerDropped) {
        outcome.next.push_back("fulmar secure rotate-authority " + options_.word());
    }
    return outcome;
}

/// Drivers that are two rounds apart cannot talk. A round that has reached only some may be taken back.
Status Deployment::begin_round(layout::LinkMode last, layout::LinkMode next) {
    const int distance = static_cast<int>(next) - static_cast<int>(last);
    if (std::abs(distance) > 1) {
        return fail(ErrorCode::kGeneric,
            fmt::format("the round is {}, and skipping one would cut drivers off: take {} first",
                layout::link_mode_name(last),
                layout::link_mode_name(
                    static_cast<layout::LinkMode>(static_cast<int>(last) + (distance > 0 ? 1 : -1)))));
    }
    const std::string note = fmt::format("The machines may be in the round {} or {}.\n",
        layout::link_mode_name(std::min(last, next)), layout::link_mode_name(std::max(last, next)));
    if (site_ && distance != 0 && folder_.text_of(site::kUndeployed) != note) {
        FULMAR_TRY_VOID(site::begin_step(folder_));
        folder_.write(site::kUndeployed, note);
    }
    return Done{};
}

Result<SiteOutcome> Deployment::set_round() {
    using enum layout::LinkMode;
    const layout::LinkMode next = drivers::find_link_mode(options_.round).value_or(kOff);
    FULMAR_TRY_VOID(begin_round(round().value_or(kOff), next));
    const std::string text = next == kOff      ? "The drivers are to work in the clear"
                             : next == kAccept ? "Round 1 of 3: the drivers are to accept sealed packets too"
                             : next == kSend   ? "Round 2 of 3: the drivers are to send sealed packets"
                                               : "Round 3 of 3: the drivers are to refuse plain packets";
    SiteOutcome outcome;
    if (site_) {
        site_->set_round(next);
        FULMAR_TRY_VOID(next == kOff ? keyring().keep_plain_token() : Done{});
        FULMAR_TRY_VOID(render());
        outcome =
            to_deliver(text + ". `deploy` restarts them one at a time" + missing_certificates(keyring()));
        outcome.text += next == kSend ? ". Let Prometheus and probes use https before the next round" : "";
        if (next != kRequire && !folder_.has(site::kMembersKeyFile)) {
            outcome.text +=
                ". The members have no members.key, unlike those of `fulmar init --plain`, so anybody on the network can pose as one until the round is require again";
        }
    } else {
        folder_.write(kRoundFile, options_.round + "\n");
        outcome.text = fmt::format(
            "{}. {} for every driver, cluster file and backup, and restart the members one at a time", text,
            next == kOff ? "Remove secure-dir and secure"
                         : "Set secure-dir and secure = \"" + options_.round + "\"");
    }
    if (next == kAccept || next == kSend) {
        outcome.next.push_back(
            fmt::format("fulmar secure round {} {}", options_.word(), next == kAccept ? "send" : "require"));
    }
    return outcome;
}

using SecureChange = Result<SiteOutcome> (Deployment::*)();

Result<SiteOutcome> change_deployment(const SecureOptions& options, SecureChange change) {
    Deployment deployment(options);
    FULMAR_TRY_VOID(deployment.open(change == &Deployment::add));
    FULMAR_TRY(outcome, (deployment.*change)());
    FULMAR_TRY_VOID(deployment.save());
    return outcome;
}

}  // namespace

Run add_secure(CLI::App& app) {
    auto options = std::make_shared<SecureOptions>();
    auto* group =
        app.add_subcommand("secure", "add, renew and deny certificates, and secure a running deployment");
    group->require_subcommand(1);
    group->footer(
        "These commands change only the folder. In that of `fulmar init`, `deploy` then changes the machines.\n"
        "For a deployment that was made by hand, `add` begins a new folder, whose parts you copy yourself.");
    std::map<std::string, SecureChange> changes;
    const auto add = [&](const std::string& name, const std::string& about, SecureChange change) {
        auto* verb = group->add_subcommand(name, about);
        verb->add_option("DIR", options->dir, "the folder of `fulmar init`, or of `fulmar secure add`")
            ->required();
        verb->add_flag("--json", options->json, "one JSON object");
        changes.emplace(name, change);
        return verb;
    };

    add("status", "show each driver's name, role and expiry, and check its files", nullptr)
        ->footer(
            "DIR may also be a single secure-dir. It fails if a driver could not start with its files, or if a denial\n"
            "is missing from some. `fulmar status` shows the running drivers.");

    auto* adding = add("add", "add a driver's folder, with a key and a certificate", &Deployment::add);
    adding->add_option("ROLE", options->role, "what the driver may do")
        ->required()
        ->check(CLI::IsMember({"member", "gateway", "operator", "reader", "tenant"}));
    adding
        ->add_option("NAME", options->name, "its name; for a member of `fulmar init`, its HOST or HOST:PORT")
        ->required();
    adding->add_option("--address", options->addresses, "an IP address of its live page; it may be repeated")
        ->type_name("IP")
        ->allow_extra_args(false)
        ->check(
            [](const std::string& text) { return site::is_ip_address(text) ? "" : "it is no IP address"; });
    adding
        ->add_option("--application", options->applications,
            "an application that a tenant may write to, or * for all; it may be repeated, and replaces the tenant's list")
        ->type_name("NAME")
        ->allow_extra_args(false)
        ->check([](const std::string& text) {
            return text.empty() || text.find_first_of(" \t\r\n\v\f#,") != std::string::npos
                       ? "give one application's name"
                       : "";
        });
    add_host_options(*adding, options->host);
    adding->add_option("--zone", options->host.zone, "a member's zone, where the others have one")
        ->type_name("NAME");
    adding
        ->add_option(
            "--ssh", options->host.ssh, "where ssh and browsers reach a member's host, if not at its address")
        ->type_name("[USER@]HOST");
    adding->footer(
        "In the folder of `fulmar init`, it adds the login and the settings too. A member gets the others' port and\n"
        "processors, unless it has its own. Upgrade all members before "
        "you hand out a tenant's key, since older ones let it write everywhere.");

    auto* renewing =
        add("renew", "replace keys and certificates, except those of another authority", &Deployment::renew);
    auto* names =
        renewing->add_option("NAME", options->names, "drivers, such as host0 or teller; by default, all");
    auto* days = renewing->add_option("--days", options->days, "how long the new certificates last")
                     ->check(CLI::Range(1, site::kAuthorityDays))
                     ->capture_default_str();
    renewing->add_flag("--token", options->replaces_token, "replace the token of the pages instead")
        ->excludes(names, days);

    auto* denying = add("deny", "make all drivers refuse a peer", &Deployment::deny);
    denying
        ->add_option(
            "PEER", options->name, "a driver, a full name or pattern, or one certificate as sha256:DIGITS")
        ->required();
    denying->add_flag("--undo", options->undoes, "remove that denial");
    denying->add_flag(
        "--yes", options->is_confirmed, "deny a member even if the folder's other members are no majority");

    add("rotate-authority", "take the next step in changing the authority", &Deployment::rotate_authority)
        ->footer(
            "It takes three steps: trust the new one, use it, and drop the former one. Deploy after each.")
        ->add_option("--for", options->further_hosts,
            "in the first step: a name or an address that no host has yet, and for whose domain or network it may sign too")
        ->type_name("HOST")
        ->allow_extra_args(false)
        ->check([](const std::string& text) {
            return site::parse_host(text) ? "" : "it is no name or IP address";
        });

    add("round", "take a running deployment one round towards sealed links, or one back",
        &Deployment::set_round)
        ->footer(
            "Take accept, send and require in this order, and deploy after each. Only the last one protects.")
        ->add_option("ROUND", options->round, "the round that the drivers are to be in")
        ->required()
        ->check(CLI::IsMember({"accept", "send", "require", "off"}));

    return [group, options, changes = std::move(changes)] {
        const std::string& name = group->get_subcommands().front()->get_name();
        const std::filesystem::path given = options->dir;
        options->dir = given.has_filename() ? given : given.parent_path();
        return name == "status"
                   ? Deployment(*options).show()
                   : tell("secure " + name, *options, change_deployment(*options, changes.at(name)));
    };
}

}  // namespace fulmar::cli
