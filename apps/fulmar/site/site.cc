#include "apps/fulmar/site/site.h"

#include <algorithm>
#include <fmt/format.h>

#include "apps/fulmar/site/forms.h"
#include "apps/fulmar/site/released_folder.h"
#include "config/advice.h"
#include "drivers/client_runtime/sealing.h"

namespace fulmar::site {
namespace {

constexpr std::size_t kGenerationBytes = 4;
constexpr std::size_t kDigestDigits = 16;

Result<Description> read_description(const Folder& folder) {
    const std::string file = folder.shown(kDescriptionFile);
    FULMAR_TRY(text, folder.read(kDescriptionFile));
    FULMAR_TRY(keys, read_settings(Format::kToml, text, file));
    auto site = described_by(keys);
    if (const Status sound = site ? check(*site) : Unexpected{site.error()}; !sound) {
        return fail(ErrorCode::kGeneric, file + ": " + sound.error().message);
    }
    return site;
}

/// Running drivers could not follow a change of these.
Status check_fixed_keys(const Description& site, const LastRendering& last, const Folder& folder) {
    const auto tool = last.settings.find("cluster.toml");
    if (tool == last.settings.end()) {
        return Done{};
    }
    const std::string file = folder.shown(kDescriptionFile);
    if (const std::string name = tool->second.text("name"); name != site.name) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{}: a site cannot be renamed, since its services and data are named after it: write name = \"{}\"",
                file, name));
    }
    // An interrupted `fulmar secure round` has left its note.
    const std::string round = tool->second.has("secure") ? tool->second.text("secure") : "off";
    const int distance = static_cast<int>(site.round) -
                         static_cast<int>(drivers::find_link_mode(round).value_or(layout::LinkMode::kOff));
    if (std::abs(distance) > (folder.has(kUndeployed) ? 1 : 0)) {
        return fail(ErrorCode::kGeneric,
            fmt::format(
                "{}: drivers that skip a round are cut off: write secure = \"{}\", and let `fulmar secure round` change it",
                file, round));
    }
    return Done{};
}

/// Returns a hash of all that the machines are to have.
Result<std::string> digest_of(const Description& site, const Folder& folder) {
    std::string all =
        site.restore ? fmt::format("{} {}\n", site.restore->history, site.restore->is_placed) : "";
    for (const std::string& part : site.parts()) {
        for (const char* entry : {"/etc", "/machines", "/programs", "/units"}) {
            FULMAR_TRY(files, folder.tree(part + entry));
            for (const auto& [path, content] : files) {
                all += fmt::format("{}{}/{} {}\n", part, entry, path, content.hash);
            }
        }
    }
    return hash_of(all).substr(0, kDigestDigits);
}

}  // namespace

Site::Site(Folder& folder, Description description)
    : folder_(&folder),
      site_(std::move(description)),
      generations_(Generations::parse(folder.text_of(kGenerationsFile))) {}

Result<Site> Site::create(Folder& folder, Description description) {
    FULMAR_TRY_VOID(check(description));
    Site site(folder, std::move(description));
    folder.write(kDescriptionFile, filled("site.toml", {{"CLUSTER", site.name()}}));
    folder.write(kLoginsFile, "");
    folder.write(kUnfoundedFile,
        "The first deploy that starts all voters removes this file, and founds the cluster.\n");
    FULMAR_TRY_VOID(site.site_.is_sealed() ? Done{} : site.draw_members_key());
    FULMAR_TRY_VOID(site.site_.is_sealed() ? Done{} : site.keyring().keep_plain_token());
    return site;
}

Result<Site> Site::open(Folder& folder) {
    const bool is_described = folder.has(kDescriptionFile);
    FULMAR_TRY(described, is_described ? read_description(folder) : describe_released(folder));
    Site site(folder, described);
    if (is_described) {
        FULMAR_TRY(last, LastRendering::read(folder));
        site.last_ = std::move(last);
        site.written_ = keys_of(described);
    } else {
        FULMAR_TRY(rendering, render(described, folder));
        site.last_ = LastRendering::of(rendering);
    }
    FULMAR_TRY_VOID(check_fixed_keys(described, site.last_, folder));
    FULMAR_TRY(edited, with_hand_edits(described, site.last_, folder));
    site.site_ = std::move(edited);
    // Only a folder of 0.2.0 has this script. The next save replaces its other ones.
    if (folder.text_of("deploy").contains("\nas_root() {") && folder.has("backup/restored")) {
        folder.remove("backup/restored");
    }
    for (const auto& [path, settings] : site.last_.settings) {
        const std::string part = path.substr(0, path.find('/'));
        if (path == part + "/machines" && (!is_described || folder.has(part + kDeployedFile))) {
            std::ranges::copy(is_described ? settings.list("machines") : site.site_.machines_of(part),
                std::back_inserter(site.deployed_to_));
        }
    }
    return site;
}

Keyring Site::keyring(const Words& more_hosts) const {
    Words hosts = more_hosts;
    for (const Member* member : site_.hosts()) {
        hosts.insert(hosts.end(), {member->host.name, member->page_host()});
    }
    return {*folder_, name(), std::move(hosts)};
}

std::optional<LinkRole> Site::role_of(const std::string& part) const {
    if (const auto gateway = std::ranges::find(site_.gateways, part, &Gateway::name);
        gateway != site_.gateways.end()) {
        return gateway->is_tenant ? LinkRole::kTenant : LinkRole::kGateway;
    }
    if (contains(site_.operators, part)) {
        return LinkRole::kOperator;
    }
    if (part == "backup" || contains(site_.readers, part)) {
        return LinkRole::kReader;
    }
    return contains(site_.parts(), part) ? std::optional(LinkRole::kMember) : std::nullopt;
}

Denials Site::denials() const {
    Denials all;
    for (const std::string& dir : keyring().dirs()) {
        all.merge(denials_in(folder_->text_of(dir + "/roles")));
    }
    return all;
}

/// A slip in site.toml must not take a driver's certificate or an application's login away.
Status Site::check_nothing_vanished() const {
    const auto refuse = [&](const std::string& what) {
        return fail(ErrorCode::kGeneric,
            fmt::format("{} no longer has {}: put it back, or run `fulmar site remove {} {}`",
                folder_->shown(kDescriptionFile), what, config::shell_word(folder_->root().string()), what));
    };
    for (const auto& [path, settings] : last_.settings) {
        const std::string part = path.substr(0, path.find('/'));
        if (part != path && !role_of(part) && folder_->has(path)) {
            return is_host_folder(part)
                       ? fail(ErrorCode::kGeneric,
                             fmt::format(
                                 "{} no longer has [member.{}]: put it back, and let `fulmar site remove` take a host out",
                                 folder_->shown(kDescriptionFile), part.substr(4)))
                       : refuse(part);
        }
    }
    for (const std::string& build : folder_->names_in("builds")) {
        if (std::ranges::count(site_.builds, build, &Build::name) == 0 &&
            std::ranges::any_of(last_.hashes,
                [&](const auto& each) { return each.first.ends_with("." + build + ".service"); })) {
            return refuse(build);
        }
    }
    for (const Build& build : site_.builds) {
        if (!folder_->has("builds/" + build.name())) {
            return fail(ErrorCode::kGeneric,
                fmt::format("{} is missing: add the program by `fulmar site application`",
                    folder_->shown("builds/" + build.name())));
        }
    }
    return Done{};
}

/// A certificate keeps its role, whatever site.toml says.
Status Site::check_role(const std::string& owner, const std::string& dir) const {
    const Keyring ring = keyring();
    const std::optional<LinkRole> had = ring.granted_in(dir);
    if (!had || is_removing_ || had == role_of(owner) || is_host_folder(owner) || !ring.is_own(dir)) {
        return Done{};
    }
    return fail(ErrorCode::kGeneric,
        fmt::format(
            "the certificate of {0} has the role {1}: write that in {2} again, or run `fulmar site remove {3} {0}` and add it again",
            owner, link_role_name(*had), folder_->shown(kDescriptionFile),
            config::shell_word(folder_->root().string())));
}

Status Site::complete_secure_dirs() {
    Keyring ring = keyring();
    // The folder's own login writes and gives commands, and only a member's role may do both.
    if (const std::string own = secure_dir_of(site_, "admin"); !folder_->has(own)) {
        FULMAR_TRY_VOID(ring.add(own, LinkRole::kMember, {}));
    }
    Words owners = site_.parts();
    std::ranges::copy(site_.users(), std::back_inserter(owners));
    for (const std::string& owner : owners) {
        const std::string dir = secure_dir_of(site_, owner);
        const Member* const member = site_.member_of(owner);
        const Words hosts = member != nullptr ? Words{member->host.name, member->page_host()} : Words();
        if (!folder_->has(dir)) {
            const bool has_address = member != nullptr && is_ip_address(member->host.name);
            FULMAR_TRY_VOID(ring.add(
                dir, role_of(owner).value_or(LinkRole::kReader), has_address ? Words{hosts[0]} : Words()));
        }
        FULMAR_TRY_VOID(check_role(owner, dir));
        if (member != nullptr) {
            FULMAR_TRY_VOID(ring.keep_page_certificate(dir, hosts));
        }
    }
    // A merge of two copies may have left a denial out of a new secure-dir.
    const Denials all = denials();
    for (const std::string& dir : ring.dirs()) {
        const std::string before = folder_->text_of(dir + "/roles");
        if (!before.empty() && denials_in(before) != all) {
            folder_->write(dir + "/roles", with_denials(before, all, true));
        }
    }
    return Done{};
}

void Site::note_former_machines() {
    for (const std::string& machine : std::exchange(deployed_to_, {})) {
        site_.former_machines.insert(
            site_.former_machines.end(), contains(site_.former_machines, machine) ? 0 : 1, machine);
    }
    for (const std::string& part : site_.parts()) {
        for (const std::string& machine : site_.machines_of(part)) {
            std::erase(site_.former_machines, machine);
        }
    }
}

/// Only the keys whose meaning has changed are touched.
Status Site::write_description() {
    const std::string text = folder_->has(kDescriptionFile) ? folder_->text_of(kDescriptionFile)
                                                            : filled("site.toml", {{"CLUSTER", name()}});
    FULMAR_TRY(wanted, read_settings(Format::kToml, text, folder_->shown(kDescriptionFile)));
    const Settings next = keys_of(site_);
    for (const auto& [key, values] : written_) {
        if (!next.has(key)) {
            wanted.erase(key);
        }
    }
    for (const auto& [key, values] : next) {
        if (!written_.has(key) || written_.list(key) != values) {
            wanted.at(key) = values;
        }
    }
    folder_->write(kDescriptionFile, with_settings(Format::kToml, text, wanted));
    written_ = next;
    return Done{};
}

Status Site::write_generations(const Author& author) {
    FULMAR_TRY(digest, digest_of(site_, *folder_));
    if (std::exchange(needs_generation_, false) || generations_.empty() ||
        generations_.last().digest != digest) {
        FULMAR_TRY(id, draw(kGenerationBytes));
        generations_.append({id, digest, author.time, author.name, std::exchange(denial_notes_, {})});
    }
    const Blob list = Blob::of(generations_.text());
    folder_->write(kGenerationsFile, list);
    for (const std::string& part : site_.parts()) {
        folder_->write(part + "/" + kGenerationsFile, list);
    }
    return Done{};
}

Status Site::save(const Author& author) {
    FULMAR_TRY_VOID(check(site_));
    FULMAR_TRY_VOID(check_nothing_vanished());
    FULMAR_TRY_VOID(complete_logins());
    FULMAR_TRY_VOID(site_.is_sealed() ? complete_secure_dirs() : Done{});
    note_former_machines();
    FULMAR_TRY(rendering, render(site_, *folder_));
    FULMAR_TRY_VOID(write_rendering(rendering, last_, *folder_));
    last_ = LastRendering::of(rendering);
    FULMAR_TRY_VOID(write_description());
    return write_generations(author);
}

}  // namespace fulmar::site
