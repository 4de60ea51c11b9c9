#include "apps/fulmar/site/secure_status.h"

#include <algorithm>
#include <ctime>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/command.h"
#include "apps/fulmar/site/description.h"
#include "apps/fulmar/site/hosts.h"
#include "base/printable.h"
#include "config/text.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/secure_dir/secure_folder.h"

namespace fulmar::cli {
namespace {

constexpr const char* kReplaceFiles =
    "replace key.pem and certificate.pem with new ones of your own authority";

struct DirState {
    std::string dir;
    site::CertificateFacts certificate;
    std::string role;
    bool is_own = false;
    bool has_token = false;
    std::optional<drivers::SecureFolder> usable{};
    std::string unnamed_page{};  ///< the host of a member's page, if the page's certificate lacks it
    std::string fault{};         ///< A denied driver has one only if another still admits it.
};

/// Returns the name or address at which browsers open a member's page. The file `machines` has the name for
/// ssh, and may be newer than site.toml.
std::string page_host_of(const site::Folder& folder, const std::string& member_folder) {
    const auto keys = site::read_settings(site::Format::kToml, folder.text_of(site::kDescriptionFile), "");
    if (auto described = site::described_by(keys ? *keys : site::Settings())) {
        if (const site::Member* member = described->member_of(member_folder);
            member != nullptr && !member->page.empty()) {
            return member->page;
        }
    }
    return site::host_of_machine(std::string(config::trimmed(folder.text_of(member_folder + "/machines"))));
}

/// A firm's certificate may have a wildcard.
bool names_host(const site::CertificateFacts& certificate, const std::string& host) {
    return certificate.hosts.contains(host) ||
           certificate.hosts.contains("*" + host.substr(std::min(host.find('.'), host.size())));
}

DirState state_of(const FolderOptions& options, const site::Keyring& keyring, const std::string& dir) {
    const auto role = keyring.role_in(dir);
    const bool is_denied = !role && role.error() == layout::LinkRefusal::kDenied;
    DirState state{dir == "." ? options.dir : (std::filesystem::path(options.dir) / dir).string(),
        keyring.certificate_in(dir).value_or(site::CertificateFacts{}),
        std::string(role        ? link_role_name(*role)
                    : is_denied ? "denied"
                                : "none"),
        keyring.is_own(dir), keyring.has_token(dir)};
    if (auto folder = drivers::read_secure_folder(state.dir)) {
        state.certificate.expiry = folder->credentials->own().expires_at;
        state.certificate.due_at = folder->credentials->own().due_at;
        state.usable = *std::move(folder);
    } else if (!is_denied) {
        state.fault = folder.error().message;
    } else if (const std::vector<std::string> admitting = keyring.dirs_admitting(dir); !admitting.empty()) {
        state.fault = fmt::format(
            "{0} is denied by its own roles, but not by those of {1}: run `fulmar secure deny {2} {0}`",
            state.certificate.subject.name, fmt::join(admitting, ", "), options.word());
    }
    if (const std::string machine = dir.substr(0, dir.find('/'));
        machine != dir && site::is_host_folder(machine)) {
        const auto host = site::certified_form(page_host_of(site::Folder(options.dir), machine));
        if (host && !names_host(keyring.page_certificate_in(dir).value_or(state.certificate), *host)) {
            state.unnamed_page = *host;
        }
        if (state.usable && role && *role != LinkRole::kMember) {
            state.fault =
                fmt::format("{} is a member's, but {} has the role {}: give it a member's certificate",
                    state.dir, state.certificate.subject.name, state.role);
        }
    }
    return state;
}

bool is_due(std::int64_t due_at) {
    return std::time(nullptr) >= due_at;
}

std::string renew_command(const FolderOptions& options) {
    return "run `fulmar secure renew " + options.word() + "`";
}

std::string page_note(const FolderOptions& options, const DirState& state, const site::Keyring& keyring) {
    const Status may_sign = keyring.check_may_sign(state.unnamed_page);
    const std::string advice =
        !state.is_own ? "put page-key.pem and page-certificate.pem of your own authority there"
        : may_sign ? fmt::format("`fulmar site deploy {}` makes one for the page, if the authority can sign",
                         options.word())
                   : may_sign.error().message;
    return fmt::format(
        "The certificate in {} lacks the {} {}, so browsers and Prometheus refuse its https: {}", state.dir,
        site::is_ip_address(state.unnamed_page) ? "IP address" : "name", state.unnamed_page, advice);
}

std::vector<std::string> notes_on(
    const FolderOptions& options, const std::vector<DirState>& states, const site::Keyring& keyring) {
    std::vector<std::string> notes;
    const DirState* first = nullptr;
    bool is_renewal_due = false;
    for (const DirState& state : states) {
        if (!state.usable) {
            continue;
        }
        first = first != nullptr ? first : &state;
        if (state.usable->roles != first->usable->roles) {
            notes.push_back(fmt::format("{} has other roles than {}", state.dir, first->dir));
        }
        if (state.usable->credentials->authorities() != first->usable->credentials->authorities()) {
            notes.push_back(fmt::format("{} trusts other authorities than {}", state.dir, first->dir));
        }
        const site::Subject& subject = state.certificate.subject;
        if (const auto namesake = std::ranges::find(
                states, subject.name, [](const DirState& each) { return each.certificate.subject.name; });
            &*namesake != &state) {
            notes.push_back(fmt::format(
                "{} has the same name as {}, so neither can be denied alone", state.dir, namesake->dir));
        }
        if (!state.unnamed_page.empty()) {
            notes.push_back(page_note(options, state, keyring));
        }
        if (!state.has_token && state.role != link_role_name(LinkRole::kTenant)) {
            notes.push_back(fmt::format("{}/token is missing, so only the probes answer: {}", state.dir,
                state.is_own ? renew_command(options) : "copy that of another driver"));
        }
        if (is_due(state.certificate.due_at) && state.is_own) {
            is_renewal_due = true;
        } else if (is_due(state.certificate.due_at)) {
            notes.push_back(
                fmt::format("The certificate in {} expires within 30 days: {}", state.dir, kReplaceFiles));
        }
    }
    if (is_renewal_due) {
        notes.push_back("A certificate expires within 30 days: " + renew_command(options));
    }
    if (keyring.rotation()) {
        notes.push_back("The authority is being changed: go on with `fulmar secure rotate-authority " +
                        options.word() + "`");
    }
    if (site::Folder(options.dir).has(site::kUndeployed)) {
        notes.emplace_back("The last step has not reached all machines");
    }
    if (const std::vector<std::string> behind = keyring.undeployed(); !behind.empty()) {
        notes.push_back(
            fmt::format("These roles, certificates and tokens have not reached all machines: run `{}` for {}",
                options.word("deploy"), fmt::join(behind, ", ")));
    }
    return notes;
}

std::string date_of(std::int64_t seconds) {
    return fmt::format("{:%F}", fmt::gmtime(static_cast<std::time_t>(seconds)));
}

nlohmann::ordered_json json_of(const DirState& state) {
    using Json = nlohmann::ordered_json;
    const site::CertificateFacts& own = state.certificate;
    const auto if_read = [&](const std::string& text) {
        return own.fingerprint.empty() ? Json() : Json(text);
    };
    return {{"folder", state.dir}, {"name", if_read(own.subject.name)}, {"role", state.role},
        {"expires", if_read(date_of(own.expiry))}, {"fingerprint", if_read("sha256:" + own.fingerprint)},
        {"fault", state.fault.empty() ? Json() : Json(state.fault)}};
}

void print_states(const std::vector<DirState>& states) {
    std::size_t width = 0;
    for (const DirState& state : states) {
        width = std::max(width, state.certificate.subject.name.size());
    }
    fmt::print("{:{}}  role      expires     folder\n", "name", width);
    for (const DirState& state : states) {
        if (!state.certificate.fingerprint.empty()) {
            fmt::print("{:{}}  {:8}  {}  {}\n", state.certificate.subject.name, width, state.role,
                date_of(state.certificate.expiry), base::printable(state.dir));
        }
    }
}

}  // namespace

std::vector<std::string> expiry_warnings(const drivers::ClusterFile* file) {
    std::vector<std::string> lines;
    const auto warn = [&lines](const std::string& dir, std::int64_t expiry, std::int64_t due_at,
                          const std::string& advice) {
        if (is_due(due_at)) {
            lines.push_back(fmt::format("the certificate in {} {} on {}: {}", dir,
                expiry > std::time(nullptr) ? "expires" : "has expired", date_of(expiry), advice));
        }
    };
    std::error_code unknown;
    const FolderOptions options{
        file != nullptr ? std::filesystem::absolute(file->path, unknown).parent_path().string() : ""};
    const std::string own = drivers::Sealing::of(file).dir;
    bool is_own_told = own.empty();
    if (site::Folder folder(options.dir); !is_own_told && file != nullptr && folder.is_site()) {
        const site::Keyring keyring(folder, file->name);
        for (const std::string& dir : keyring.dirs()) {
            const DirState state = state_of(options, keyring, dir);
            is_own_told = is_own_told || std::filesystem::equivalent(state.dir, own, unknown);
            if (!state.certificate.fingerprint.empty() && !keyring.is_denied(dir)) {
                warn(state.dir, state.certificate.expiry, state.certificate.due_at,
                    (state.is_own ? renew_command(options) : kReplaceFiles) + ", and deploy");
            }
        }
    }
    if (!is_own_told) {
        if (const auto folder = drivers::read_secure_folder(own)) {
            const secure::Certificate& certificate = folder->credentials->own();
            warn(own, certificate.expires_at, certificate.due_at, "get a renewed copy of that folder");
        }
    }
    return lines;
}

int show_secure_status(
    const FolderOptions& options, const site::Keyring& keyring, std::optional<layout::LinkMode> round) {
    std::vector<DirState> states;
    for (const std::string& dir : keyring.is_secure_dir() ? std::vector<std::string>{"."} : keyring.dirs()) {
        states.push_back(state_of(options, keyring, dir));
    }
    std::vector<std::string> notes = notes_on(options, states, keyring);
    if (round && round != layout::LinkMode::kRequire) {
        notes.push_back(
            fmt::format("The round is {}, which protects nothing: go on with `fulmar secure round {} {}`",
                layout::link_mode_name(*round), options.word(),
                layout::link_mode_name(static_cast<layout::LinkMode>(static_cast<int>(*round) + 1))));
    }
    const auto authority = keyring.certificate_in(site::kAuthorityFolder);
    const auto signs_for = authority ? authority->constraints.words() : std::vector<std::string>();
    const bool is_usable =
        std::ranges::all_of(states, [](const DirState& each) { return each.fault.empty(); });
    if (options.json) {
        using Json = nlohmann::ordered_json;
        Json drivers = Json::array();
        std::ranges::transform(
            states, std::back_inserter(drivers), [](const DirState& each) { return json_of(each); });
        print_json({{"pass", is_usable}, {"folder", options.dir},
            {"round", round ? Json(layout::link_mode_name(*round)) : Json()},
            {"authority_expires", authority ? Json(date_of(authority->expiry)) : Json()},
            {"authority_signs_for", signs_for.empty() ? Json() : Json(signs_for)}, {"drivers", drivers},
            {"notes", notes}});
    } else {
        if (!states.empty()) {
            print_states(states);
        }
        if (authority) {
            fmt::print("The authority expires on {}.\n", date_of(authority->expiry));
            fmt::print("It may sign {}.\n",
                signs_for.empty() ? "for any name and address"
                                  : base::printable(fmt::format("only for {}", fmt::join(signs_for, ", "))));
        }
        for (const std::string& note : notes) {
            fmt::print("{}.\n", base::printable(note));
        }
    }
    for (const DirState& state : states) {
        if (!state.fault.empty()) {
            (void)report("secure status", {ErrorCode::kGeneric, state.fault});
        }
    }
    return is_usable ? kExitPass : kExitFailed;
}

}  // namespace fulmar::cli
