// fulmar init: describes a new site, and writes its folder.
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <span>

#include "apps/fulmar/site/executable.h"
#include "apps/fulmar/site/outcome.h"
#include "apps/fulmar/site/verbs.h"
#include "config/advice.h"
#include "drivers/secret_file/secret_file.h"

namespace fulmar::cli {
namespace {

struct InitOptions : FolderOptions {
    std::string name;
    site::Words hosts;
    site::Words standbys;
    std::string standby_zone = kStandbyZone;
    site::Words machines;
    site::Member host;  // what all members have alike
    site::Words programs;
    site::Words data_files;
    site::Words gateways;
    site::Words operators;
    site::Words readers;
    bool is_eager = false;
    bool is_plain = false;
};

/// Returns none unless --ssh names them all.
site::Words machines_from(const InitOptions& options, std::size_t first, std::size_t count) {
    const auto all = std::span(options.machines);
    const auto own = all.size() < first + count ? all.first(0) : all.subspan(first, count);
    return {own.begin(), own.end()};
}

/// Returns a word that is no address first, so that the site's check refuses it.
std::string nearest_router(const std::string& list, const std::string& host) {
    const site::Words routers = CLI::detail::split(list, ',');
    return std::ranges::max(routers, {},
        [&host](const std::string& each) { return static_cast<unsigned>(site::common_bits(each, host)); });
}

Status add_first_standby(const InitOptions& options, site::Site& made) {
    site::Member model = options.host;
    model.zone = options.standby_zone;
    FULMAR_TRY(members, members_on(options.standbys,
                            machines_from(options, options.hosts.size(), options.standbys.size()), model));
    return made.add_standby(std::move(members), kFirstZone);
}

Result<site::Description> describe_new_site(const InitOptions& options) {
    FULMAR_TRY(
        members, members_on(options.hosts, machines_from(options, 0, options.hosts.size()), options.host));
    if (const std::size_t all = options.hosts.size() + options.standbys.size();
        !options.machines.empty() && options.machines.size() != all) {
        return fail(ErrorCode::kGeneric,
            fmt::format("--ssh names {} machines for {} hosts: give one for each, with commas between them",
                options.machines.size(), all));
    }
    if (options.programs.empty() && (options.is_eager || !options.data_files.empty())) {
        return fail(ErrorCode::kGeneric, "--eager and --with are for an application: add --application");
    }
    if (options.host.port.empty() && options.host.prefix != site::Member::kUsualPrefix) {
        return fail(
            ErrorCode::kGeneric, "--prefix is for the address of a DPDK port: add --port, or leave it out");
    }
    site::Description described{.name = options.name,
        .round = options.is_plain ? layout::LinkMode::kOff : layout::LinkMode::kRequire,
        .operators = options.operators,
        .readers = options.readers};
    described.members = std::move(members);
    for (const std::string& gateway : options.gateways) {
        described.gateways.push_back({gateway});
    }
    return described;
}

/// It exports no cluster, since this folder has all secrets.
site::Words first_commands(const InitOptions& options) {
    const std::string deploy = options.word("deploy");
    site::Words next(
        options.programs.empty() ? 1 : 0, "fulmar site application " + options.word() + " PROGRAM");
    next.insert(next.end(), {deploy, "fulmar status --wait --cluster " + options.word()});
    for (const std::string& gateway : options.gateways) {
        next.push_back(fmt::format("{} {} MACHINE", deploy, gateway));
    }
    next.push_back(deploy + " backup MACHINE");
    return next;
}

Result<SiteOutcome> init_site(InitOptions& options) {
    FULMAR_TRY(described, describe_new_site(options));
    const std::filesystem::path given = options.dir.empty() ? options.name : options.dir;
    options.dir = given.has_filename() ? given : given.parent_path();
    FULMAR_TRY_VOID(site::check(described));
    std::error_code unknown;
    if (std::filesystem::exists(std::filesystem::symlink_status(options.dir, unknown))) {
        return fail(ErrorCode::kGeneric,
            options.dir +
                " exists, and is not overwritten: name a new folder with --out, or change a site with `fulmar site`");
    }
    drivers::keep_keys_out_of_core_files();
    site::Folder folder(options.dir);
    FULMAR_TRY(made, site::Site::create(folder, described));
    FULMAR_TRY_VOID(options.standbys.empty() ? Done{} : add_first_standby(options, made));
    FULMAR_TRY(data, site::read_data_files(options.data_files, folder));
    for (const std::string& program : options.programs) {
        FULMAR_TRY(executable, site::read_executable(program, data, folder));
        FULMAR_TRY_VOID(made.put_build(
            {executable.application, executable.version, site::Words(options.is_eager ? 1 : 0, "--eager")},
            executable.files));
    }
    FULMAR_TRY_VOID(made.save(present_author()));
    FULMAR_TRY_VOID(folder.commit());
    warn_of_routers(made.description());
    return SiteOutcome{
        fmt::format(
            "{} is written, and its site.toml describes it. It has all the cluster's secrets, so keep it safe",
            options.dir),
        first_commands(options)};
}

}  // namespace

Result<std::vector<site::Member>> members_on(
    const site::Words& hosts, const site::Words& machines, const site::Member& model) {
    FULMAR_TRY(parsed, site::parse_hosts(hosts));
    if (!machines.empty() && machines.size() != parsed.size()) {
        return fail(ErrorCode::kGeneric,
            fmt::format("--ssh names {} machines for {} hosts: give one for each, with commas between them",
                machines.size(), parsed.size()));
    }
    std::vector<site::Member> members(parsed.size(), model);
    for (std::size_t at = 0; at < members.size(); ++at) {
        members[at].id = static_cast<int>(at);
        members[at].host = parsed[at];
        members[at].ssh = machines.empty() ? "" : machines[at];
        members[at].router = nearest_router(model.router, parsed[at].name);
    }
    return members;
}

void add_host_options(CLI::App& verb, site::Member& host) {
    verb.add_option("--port", host.port,
            "each member's DPDK port, such as pci:0000:03:00.0; it gets the member's address")
        ->type_name("DEVICE");
    verb.add_option("--prefix", host.prefix, "the bits of that address that name its network")
        ->check(CLI::Range(1, 32))
        ->capture_default_str();
    verb.add_option("--router", host.router,
            "the routers of the ports' subnets, if there are several; each host gets the one nearest to its address")
        ->type_name("ADDRESS,...");
    verb.add_option("--cpus", host.cpus,
            "processors such as 2-3: the member spins on the first, and each application on one of the others")
        ->type_name("LIST");
}

Run add_init(CLI::App& app) {
    auto options = std::make_shared<InitOptions>();
    auto* verb = app.add_subcommand("init", "write the files that deploy a sequencer on your hosts");
    verb->add_option("NAME", options->name, "the cluster's name")->required();
    verb->add_option(
            "HOST", options->hosts, "1, 3 or 5 addresses or names, each with :PORT if that is not 20000")
        ->required();
    const auto add_list = [verb](const std::string& flag, site::Words& words, const std::string& type,
                              const std::string& about) {
        return verb->add_option(flag, words, about)->type_name(type)->allow_extra_args(false);
    };
    add_list("--application", options->programs, "PROGRAM",
        "a program, Python script or jar that each host runs as a replica; it may be repeated");
    add_list("--with", options->data_files, "FILE",
        "a file or folder that lies beside each such program; it may be repeated");
    const std::string gets = "; it gets a login and a folder, and may be repeated";
    add_list("--gateway", options->gateways, "NAME", "a program that writes" + gets);
    add_list("--operator", options->operators, "NAME", "somebody who reads and gives commands" + gets);
    add_list("--reader", options->readers, "NAME", "somebody who only reads" + gets);
    add_list("--ssh", options->machines, "[USER@]HOST,...",
        "where ssh and browsers reach the hosts, if not at their addresses")
        ->delimiter(',');
    add_host_options(*verb, options->host);
    auto* standby = add_list("--standby", options->standbys, "HOST,...",
        "1, 3 or 5 hosts in another data centre, which follow without a vote; --ssh names them last")
                        ->delimiter(',');
    verb->add_option("--zone", options->host.zone,
            "the name of the first hosts' data centre; with --standby, it is main by default")
        ->type_name("NAME");
    verb->add_option("--standby-zone", options->standby_zone, "the name of the standby's")
        ->type_name("NAME")
        ->needs(standby)
        ->capture_default_str();
    verb->add_flag("--eager", options->is_eager,
        "the leader's replicas answer before a request is committed, which saves one sync");
    verb->add_flag(
        "--plain", options->is_plain, "no certificates: nothing is encrypted, so keep the network private");
    verb->add_option("--out", options->dir, "the new folder; by default, NAME")->type_name("DIR");
    verb->add_flag("--json", options->json, "one JSON object");
    verb->footer(
        "It writes site.toml, and from that a folder for each host, for each gateway and for the backup, with settings,\n"
        "certificates, secrets, units and ports. The folder's `deploy` installs them over ssh. You can also copy each one\n"
        "to its machine, and run its `install` as root. The machines need Fulmar and systemd.");
    return [options] { return tell("init", *options, init_site(*options)); };
}

}  // namespace fulmar::cli
