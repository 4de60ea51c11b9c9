#include "apps/fulmar/site/verbs.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>

#include "apps/fulmar/site/executable.h"
#include "apps/fulmar/site/outcome.h"
#include "config/advice.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::cli {
namespace {

struct SiteOptions : FolderOptions {
    std::string name;
    std::string program;
    std::vector<std::string> program_options;
    std::vector<std::string> data_files;
    // Only a gateway has these.
    bool has_application = false;
    std::string port;
    std::string cpu;
    // Only a standby has these.
    site::Words hosts;
    site::Words machines;
    site::Member host{.zone = kStandbyZone};
};

using SiteChange = Result<SiteOutcome> (*)(site::Site& site, const SiteOptions& options);

Result<SiteOutcome> change_site(const SiteOptions& options, SiteChange change) {
    lock_folder(options);
    drivers::keep_keys_out_of_core_files();
    site::Folder folder(options.dir);
    FULMAR_TRY(opened, open_site(options, folder));
    FULMAR_TRY(outcome, change(opened, options));
    FULMAR_TRY_VOID(opened.save(present_author()));
    outcome.text += opened.description().is_sealed() ? missing_certificates(opened.keyring()) : "";
    FULMAR_TRY_VOID(folder.commit());
    outcome.next.insert(
        outcome.next.begin(), options.word("deploy") + (options.hosts.empty() ? "" : " --restart"));
    return outcome;
}

/// Returns those of the application's newest build.
Result<site::Files> data_files_of(const site::Site& site, const std::string& application) {
    site::Files files;
    for (const site::Build& build : site.description().builds) {
        if (build.application == application) {
            FULMAR_TRY(own, site.folder().tree("builds/" + build.name()));
            files = std::move(own);
            files.erase("");
            files.erase(build.name());
        }
    }
    return files;
}

/// Only the program can say which application it is, and it may need that one's files even for that.
Result<site::Executable> read_with_former_files(const site::Site& site, const std::string& program) {
    for (const std::string& application : site.description().applications()) {
        FULMAR_TRY(data, data_files_of(site, application));
        if (data.empty()) {
            continue;
        }
        if (auto read = site::read_executable(program, data, site.folder(), true);
            read && read->application == application) {
            return read;
        }
    }
    return site::read_executable(program, {}, site.folder());
}

Result<SiteOutcome> put_application(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY(data, site::read_data_files(options.data_files, site.folder()));
    FULMAR_TRY(executable, data.empty() ? read_with_former_files(site, options.program)
                                        : site::read_executable(options.program, data, site.folder()));
    const site::Build build{executable.application, executable.version, options.program_options};
    FULMAR_TRY_VOID(site.put_build(build, executable.files));
    SiteOutcome outcome{fmt::format("Each host is to run {} as the service fulmar-replica@{}.{}",
                            options.program, site.name(), build.name()),
        {}};
    if (data.empty() && executable.files.size() > 1) {
        outcome.text += ", with the former build's data files";
    }
    if (std::ranges::count(site.description().builds, build.application, &site::Build::application) > 1) {
        outcome.text += ", beside its other versions";
        outcome.next.push_back(fmt::format("fulmar sequencer switch {} --to {} --cluster {}",
            build.application, build.version, options.word()));
    }
    return outcome;
}

Result<SiteOutcome> add_gateway(site::Site& site, const SiteOptions& options) {
    const bool has_change = options.has_application || !options.port.empty() || !options.cpu.empty();
    FULMAR_TRY_VOID(has_change && site.description().gateway(options.name) != nullptr
                        ? Done{}
                        : site.add_gateway(options.name));
    site::Gateway& gateway = *site.description().gateway(options.name);
    gateway.has_application = gateway.has_application || options.has_application;
    for (const auto& [key, value] : {std::pair("port", options.port), {"cpu", options.cpu}}) {
        if (!value.empty()) {
            gateway.settings.set(key, value);
        }
    }
    return SiteOutcome{fmt::format("'{}' has a login and a folder", options.name),
        site::Words(gateway.machines.empty() ? 1 : 0,
            fmt::format("{} {} MACHINE", options.word("deploy"), options.name))};
}

Result<SiteOutcome> add_standby(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY(members, members_on(options.hosts, options.machines, options.host));
    const bool is_known =
        std::ranges::count(site.description().hosts(), options.host.zone, &site::Member::zone) > 0;
    FULMAR_TRY_VOID(site.add_standby(std::move(members), kFirstZone));
    if (is_known) {
        return SiteOutcome{fmt::format(
            "They join the zone {}, which has hosts already. Hosts of another data centre need their own --zone",
            options.host.zone)};
    }
    return SiteOutcome{fmt::format(
        "The zone {} is to follow without a vote. The other members take their zone and election-timeout by a restart",
        options.host.zone)};
}

Result<SiteOutcome> remove_from_site(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY_VOID(site.remove(options.name));
    return SiteOutcome{
        site::is_host_folder(options.name)
            ? fmt::format(
                  "{} is to leave the cluster, and is then denied and stopped. Its log stays on its disk",
                  options.name)
            : fmt::format(
                  "'{}' is removed from the site, and the cluster keeps what it has written", options.name),
        {}};
}

SiteOutcome rotation_outcome(site::Rotation step, const std::string& what, const std::string& again) {
    switch (step) {
        case site::Rotation::kAccepted:
            return {"Step 1 of 3: the members are to accept a new " + what, {again}};
        case site::Rotation::kUsed: return {"Step 2 of 3: the new " + what + " is to be used", {again}};
        case site::Rotation::kFormerDropped: break;
    }
    return {"Step 3 of 3: the members are to refuse the former " + what, {}};
}

Result<SiteOutcome> rotate_key(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY(step, site.rotate_key());
    return rotation_outcome(step, "key", "fulmar site rotate-key " + config::shell_word(options.dir));
}

Result<SiteOutcome> rotate_login(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY(step, site.rotate_login(options.name));
    SiteOutcome outcome = rotation_outcome(step, "secret of '" + options.name + "'",
        fmt::format("fulmar site rotate-login {} {}", config::shell_word(options.dir), options.name));
    if (step == site::Rotation::kUsed) {
        outcome.text +=
            ". `deploy` restarts replicas and the backup; restart gateways yourself before step 3";
    }
    return outcome;
}

}  // namespace

Run add_site(CLI::App& app) {
    auto options = std::make_shared<SiteOptions>();
    auto* group = app.add_subcommand("site", "change the folder of `fulmar init`, and deploy it");
    group->require_subcommand(1);
    group->footer(
        "Only `deploy` and `install` change machines. The other commands change site.toml and the rest of the folder.");
    std::map<std::string, SiteChange> changes;
    const auto add = [&](const std::string& name, const std::string& about, SiteChange change) {
        auto* verb = group->add_subcommand(name, about);
        verb->add_option("DIR", options->dir, "the folder that `fulmar init` has written")->required();
        verb->add_flag("--json", options->json, "one JSON object");
        changes.emplace(name, change);
        return verb;
    };

    auto* application = add("application", "add an application, or a new build of one", put_application);
    application
        ->add_option(
            "PROGRAM", options->program, "the program, Python script, zipapp or jar, which is copied")
        ->required();
    application->add_option("OPTION", options->program_options,
        "the replicas' options, after --; without any, they stay as they are");
    application
        ->add_option("--with", options->data_files,
            "a file or folder that lies beside the program; it may be repeated, and without any, they stay as they are")
        ->type_name("FILE")
        ->allow_extra_args(false);
    application->footer(
        "The program is run to learn its name and version. It replaces the build of that version, or runs beside the\n"
        "other versions as NAME.vVERSION.");
    auto* gateway = add("gateway", "add a gateway's login, and a folder for its machines", add_gateway);
    gateway->add_option("NAME", options->name, "the name of the login")->required();
    gateway->add_flag("--application", options->has_application,
        "the login may also run an application of that name on those machines, as fulmar-perf does");
    gateway
        ->add_option(
            "--port", options->port, "the program's own DPDK port, such as pci:0000:03:00.0,ip=10.0.1.20/24")
        ->type_name("DEVICE");
    gateway->add_option("--cpu", options->cpu, "the processor on which the program spins")->type_name("N");
    auto* standby =
        add("standby", "add hosts in another data centre, which follow and can take over", add_standby);
    standby->add_option("HOST", options->hosts, "1, 3 or 5 addresses or names")->required()->delimiter(',');
    standby->add_option("--zone", options->host.zone, "their zone; members that have none get the zone main")
        ->type_name("NAME")
        ->capture_default_str();
    standby
        ->add_option(
            "--ssh", options->machines, "where ssh and browsers reach the hosts, if not at their addresses")
        ->type_name("[USER@]HOST,...")
        ->allow_extra_args(false)
        ->delimiter(',');
    add_host_options(*standby, options->host);
    add("remove", "remove an application's build, or remove and deny a host, gateway, operator or reader",
        remove_from_site)
        ->footer(
            "`deploy` does not remove the active version, so switch to another one first, or retire the application.")
        ->add_option("NAME", options->name,
            "a host such as host0, a gateway, an operator, a reader, an application, or one of its builds, such as bank.v1")
        ->required();
    const std::string steps =
        "It takes three steps: accept the new one, use it, and drop the former one. Deploy after each.";
    add("rotate-key", "take the next step in changing a plain deployment's key", rotate_key)->footer(steps);
    add("rotate-login", "take the next step in changing a login's secret", rotate_login)
        ->footer(steps)
        ->add_option(
            "LOGIN", options->name, "admin, backup, an application, a gateway, an operator or a reader")
        ->required();
    const std::map<std::string, Run> others{{"deploy", add_site_deploy(*group)},
        {"install", add_site_install(*group)}, {"machine", add_site_machine(*group)}};
    return [group, options, others, changes = std::move(changes)] {
        const std::string& name = group->get_subcommands().front()->get_name();
        return others.contains(name)
                   ? others.at(name)()
                   : tell("site " + name, *options, change_site(*options, changes.at(name)));
    };
}

}  // namespace fulmar::cli
