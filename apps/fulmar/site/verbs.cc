#include "apps/fulmar/site/verbs.h"

#include <fmt/format.h>
#include <memory>

#include "apps/fulmar/site/outcome.h"
#include "config/advice.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::cli {
namespace {

struct SiteOptions : FolderOptions {
    std::string name;
    site::Build build;
    bool has_application = false;  // of a gateway
    // Only `init` has these.
    std::vector<std::string> hosts;
    std::vector<std::string> programs;
    std::vector<std::string> gateways;
    std::vector<std::string> operators;
    std::vector<std::string> readers;
    bool is_plain = false;
};

std::string deploy_command(const SiteOptions& options) {
    return options.word("deploy");
}

Result<SiteOutcome> init_site(SiteOptions& options) {
    FULMAR_TRY_VOID(drivers::check_name("a cluster's name", options.name));
    FULMAR_TRY(hosts, site::parse_hosts(options.hosts));
    const std::filesystem::path given = options.dir.empty() ? options.name : options.dir;
    options.dir = given.has_filename() ? given : given.parent_path();
    std::error_code unknown;
    if (std::filesystem::exists(std::filesystem::symlink_status(options.dir, unknown))) {
        return fail(ErrorCode::kGeneric,
            options.dir +
                " exists, and is not overwritten: name a new folder with --out, or change a site with `fulmar site`");
    }
    drivers::keep_keys_out_of_core_files();
    site::Folder folder(options.dir);
    FULMAR_TRY(planned, site::Site::plan(folder, options.name, hosts, options.is_plain));
    const std::string deploy = deploy_command(options);
    SiteOutcome outcome{
        fmt::format("{} is written. It has all the cluster's secrets, so keep it safe", options.dir), {}};
    if (options.programs.empty()) {
        outcome.next.push_back("fulmar site application " + config::shell_word(options.dir) + " PROGRAM");
    }
    outcome.next.insert(outcome.next.end(),
        {deploy,
            "export FULMAR_CLUSTER=" +
                config::shell_word(std::filesystem::absolute(options.dir, unknown).string()),
            "fulmar status --wait"});
    for (const std::string& program : options.programs) {
        FULMAR_TRY_VOID(planned.put_build({program}));
    }
    for (const std::string& gateway : options.gateways) {
        FULMAR_TRY_VOID(planned.add_gateway(gateway));
        outcome.next.push_back(fmt::format("{} {} MACHINE", deploy, gateway));
    }
    outcome.next.push_back(deploy + " backup MACHINE");
    for (const std::string& user : options.operators) {
        FULMAR_TRY_VOID(planned.add_user(user, LinkRole::kOperator));
    }
    for (const std::string& user : options.readers) {
        FULMAR_TRY_VOID(planned.add_user(user, LinkRole::kReader));
    }
    FULMAR_TRY_VOID(planned.seal());
    FULMAR_TRY_VOID(folder.create());
    return outcome;
}

using SiteChange = Result<SiteOutcome> (*)(site::Site& site, const SiteOptions& options);

Result<SiteOutcome> change_site(const SiteOptions& options, SiteChange change) {
    lock_folder(options);
    drivers::keep_keys_out_of_core_files();
    site::Folder folder(options.dir);
    FULMAR_TRY(opened, open_site(options, folder));
    FULMAR_TRY(outcome, change(opened, options));
    if (opened.round() != layout::LinkMode::kOff) {
        FULMAR_TRY_VOID(opened.seal());
        outcome.text += missing_certificates(opened.keyring());
    }
    FULMAR_TRY_VOID(folder.commit());
    outcome.next.insert(outcome.next.begin(), deploy_command(options));
    return outcome;
}

Result<SiteOutcome> put_application(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY(build, site.put_build(options.build));
    SiteOutcome outcome{fmt::format("Each host is to run {} as the service fulmar-replica@{}.{}",
                            options.build.program, site.name(), build),
        {}};
    const std::string application = build.substr(0, build.find('.'));
    if (site.builds_of(application).size() > 1) {
        outcome.text += ", beside its other versions";
        outcome.next.push_back(fmt::format("fulmar sequencer switch {} --to {} --cluster {}", application,
            build.substr(build.find(".v") + 2), config::shell_word(options.dir)));
    }
    return outcome;
}

Result<SiteOutcome> add_gateway(site::Site& site, const SiteOptions& options) {
    const bool is_known = options.has_application && site.role_of(options.name) == LinkRole::kGateway;
    FULMAR_TRY_VOID(is_known ? Done{} : site.add_gateway(options.name));
    FULMAR_TRY_VOID(options.has_application ? site.admit_application(options.name) : Done{});
    return SiteOutcome{fmt::format("'{}' has a login and a folder", options.name),
        {fmt::format("{} {} MACHINE", deploy_command(options), options.name)}};
}

Result<SiteOutcome> remove_from_site(site::Site& site, const SiteOptions& options) {
    FULMAR_TRY_VOID(site.remove(options.name));
    return SiteOutcome{
        fmt::format("'{}' is removed from the site, and the cluster keeps what it has written", options.name),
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

Run add_init(CLI::App& app) {
    auto options = std::make_shared<SiteOptions>();
    auto* verb = app.add_subcommand("init", "write the files that deploy a sequencer on your hosts");
    verb->add_option("NAME", options->name, "the cluster's name")->required();
    verb->add_option(
            "HOST", options->hosts, "1, 3 or 5 addresses or names, each with :PORT if that is not 20000")
        ->required();
    verb->add_option("--application", options->programs,
            "a program, Python script or jar that each host runs as a replica; it may be repeated")
        ->type_name("PROGRAM")
        ->allow_extra_args(false);
    const auto add_names = [verb](const std::string& flag, std::vector<std::string>& names,
                               const std::string& who) {
        verb->add_option(flag, names, who + "; it gets a login and a folder, and may be repeated")
            ->type_name("NAME")
            ->allow_extra_args(false);
    };
    add_names("--gateway", options->gateways, "a program that writes");
    add_names("--operator", options->operators, "somebody who reads and gives commands");
    add_names("--reader", options->readers, "somebody who only reads");
    verb->add_flag(
        "--plain", options->is_plain, "no certificates: nothing is encrypted, so keep the network private");
    verb->add_option("--out", options->dir, "the new folder; by default, NAME")->type_name("DIR");
    verb->add_flag("--json", options->json, "one JSON object");
    verb->footer(
        "It writes a folder for each host, for each gateway and for the backup, with settings, certificates, secrets, units and ports.\n"
        "Copy each one to its machine and run its `install` as root, or let the folder's `deploy` do that over ssh.\n"
        "The machines need Fulmar and systemd. `fulmar site` and `fulmar secure` change the folder later.");
    return [options] { return tell("init", *options, init_site(*options)); };
}

Run add_site(CLI::App& app) {
    auto options = std::make_shared<SiteOptions>();
    auto* group =
        app.add_subcommand("site", "change the applications, logins and key in the folder of `fulmar init`");
    group->require_subcommand(1);
    group->footer("These commands change only the folder. Its `deploy` then changes the machines.");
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
            "PROGRAM", options->build.program, "the program, Python script, zipapp or jar, which is copied")
        ->required();
    application->add_option("OPTION", options->build.options,
        "the replicas' options, after --; without any, they stay as they are");
    application->footer(
        "The program is run to learn its name and version. It replaces the build of that version, or runs beside the\n"
        "other versions as NAME.vVERSION.");
    auto* gateway = add("gateway", "add a gateway's login, and a folder for its machines", add_gateway);
    gateway->add_option("NAME", options->name, "the name of the login")->required();
    gateway->add_flag("--application", options->has_application,
        "the login may also run an application of that name on those machines, as fulmar-perf does");
    add("remove", "remove an application's build, or remove and deny a gateway, operator or reader",
        remove_from_site)
        ->footer(
            "`deploy` does not remove the active version, so switch to another one first, or retire the application.")
        ->add_option("NAME", options->name,
            "a gateway, an operator, a reader, an application, or one of its builds, such as bank.v1")
        ->required();
    const std::string steps =
        "It takes three steps: accept the new one, use it, and drop the former one. Deploy after each.";
    add("rotate-key", "take the next step in changing a plain deployment's key", rotate_key)->footer(steps);
    add("rotate-login", "take the next step in changing a login's secret", rotate_login)
        ->footer(steps)
        ->add_option(
            "LOGIN", options->name, "admin, backup, an application, a gateway, an operator or a reader")
        ->required();
    return [group, options, changes = std::move(changes)] {
        const std::string& name = group->get_subcommands().front()->get_name();
        return tell("site " + name, *options, change_site(*options, changes.at(name)));
    };
}

}  // namespace fulmar::cli
