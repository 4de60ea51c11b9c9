// The verbs of `fulmar site` that change machines.
#include "apps/fulmar/site/verbs.h"

#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <memory>
#include <sys/file.h>

#include "apps/fulmar/site/deploy/deployment.h"
#include "apps/fulmar/site/machine/deploy_output.h"
#include "apps/fulmar/site/machine/fleets.h"
#include "apps/fulmar/site/machine/local_machine.h"
#include "apps/fulmar/site/machine/serving.h"
#include "apps/fulmar/site/outcome.h"
#include "apps/fulmar/site/rendering.h"
#include "drivers/files/descriptor.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::cli {
namespace {

struct DeployArguments {
    FolderOptions folder;
    site::DeployOptions deploy;
    bool skips_waits = false;
};

using DeployWork = Result<site::DeployReport> (*)(const FolderOptions&, site::DeployOptions, DeployOutput&);

bool is_folder_locked(const FolderOptions& options) {
    const drivers::Descriptor folder(::open(options.dir.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    return folder.is_open() && ::flock(folder.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

Result<site::DeployReport> deploy_site(
    const FolderOptions& where, site::DeployOptions options, DeployOutput& output) {
    const std::unique_ptr<site::Fleet> fleet = fleet_over_ssh(output);
    if (is_folder_locked(where)) {
        output.tell("", "waiting, because another command uses " + where.dir);
        while (fleet->pause() && is_folder_locked(where)) {
        }
    }
    lock_folder(where);
    site::Folder folder(where.dir);
    options.command = where.word("deploy");
    while (options.part.size() > 1 && options.part.ends_with('/')) {
        options.part.pop_back();
    }
    FULMAR_TRY(opened, open_site(where, folder));
    return site::deploy(opened, *fleet, options);
}

Result<site::DeployReport> install_subfolder(
    const FolderOptions& where, site::DeployOptions options, DeployOutput& output) {
    FULMAR_TRY(machine, site::open_local_machine());
    site::Folder subfolder(where.dir);
    options.command = where.word("install");
    return site::install(subfolder, *fleet_of_one(*machine, output), options);
}

int run_deploy_work(const std::string& verb, DeployArguments arguments, DeployWork work) {
    drivers::keep_keys_out_of_core_files();
    watch_signals();
    site::outlast_signal(SIGPIPE);
    arguments.deploy.waits = !arguments.skips_waits;
    DeployOutput output("site " + verb, arguments.folder.json, arguments.deploy.is_dry_run);
    try {
        return output.finish(work(arguments.folder, arguments.deploy, output));
    } catch (const DeployInterrupted&) {
        return output.finish(fail(ErrorCode::kGeneric, "it was interrupted: " + verb + " again to go on"));
    }
}

Run add_deploy_options(CLI::App& verb, const std::shared_ptr<DeployArguments>& arguments, DeployWork work) {
    verb.add_flag("--dry-run", arguments->deploy.is_dry_run, "print the plan, and change nothing");
    verb.add_flag("--restart", arguments->deploy.restarts,
        "also restart what runs with former settings or an older package, the leader last");
    verb.add_flag("--no-wait", arguments->skips_waits,
        "do not wait until the cluster can bear a restart, or until a new build works");
    verb.add_option("--supersede", arguments->deploy.superseded,
            "undo this change, which a machine has and the folder lacks; it may be repeated")
        ->type_name("ID")
        ->allow_extra_args(false);
    verb.add_flag("--json", arguments->folder.json, "one JSON object per line, the result last");
    return [name = verb.get_name(), arguments, work] { return run_deploy_work(name, *arguments, work); };
}

}  // namespace

Run add_site_deploy(CLI::App& group) {
    const auto arguments = std::make_shared<DeployArguments>();
    // A script's unset variable must not widen the deploy to all folders or machines.
    const auto is_named = [](const std::string& word) -> std::string {
        return word.empty() ? "it is empty: name one, or leave it out" : "";
    };
    auto* verb =
        group.add_subcommand("deploy", "compare the machines with the folder, and bring them up to date");
    verb->add_option("DIR", arguments->folder.dir, "the folder that `fulmar init` has written")->required();
    verb->add_option(
            "FOLDER", arguments->deploy.part, "only this subfolder: a host's, a gateway's, or backup")
        ->check(is_named);
    verb->add_option("MACHINE", arguments->deploy.machine,
            "only this machine of a gateway or the backup; a new one is added to site.toml")
        ->check(is_named);
    verb->footer(
        "DIR/deploy runs this command. It needs ssh as root, or as a user whom sudo asks for no password. The variable SSH\n"
        "names another command, such as \"ssh -l admin\". Each machine needs this release of Fulmar.");
    return add_deploy_options(*verb, arguments, deploy_site);
}

Run add_site_install(CLI::App& group) {
    const auto arguments = std::make_shared<DeployArguments>();
    auto* verb =
        group.add_subcommand("install", "bring this machine up to date with a copy of one subfolder");
    verb->add_option("DIR", arguments->folder.dir, "a host's, a gateway's or the backup's subfolder")
        ->required();
    verb->footer("DIR/install runs this command. It needs root, and no ssh.");
    return add_deploy_options(*verb, arguments, install_subfolder);
}

Run add_site_machine(CLI::App& group) {
    group.add_subcommand("machine", "answer the requests of `deploy`, which runs this on each machine");
    return [] {
        drivers::keep_keys_out_of_core_files();
        const auto machine = site::open_local_machine();
        const Status served = machine ? site::serve_deploy(**machine) : Status(Unexpected{machine.error()});
        return served ? kExitPass : report("site machine", served.error());
    };
}

}  // namespace fulmar::cli
