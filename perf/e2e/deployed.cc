#include "perf/e2e/deployed.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fstream>
#include <nlohmann/json.hpp>
#include <unistd.h>
#include <utility>

#include "base/printable.h"
#include "client/link_state.h"
#include "cluster_client/endpoints.h"
#include "config/advice.h"
#include "config/text.h"
#include "drivers/client_runtime/linked_driver.h"
#include "drivers/client_runtime/sealing.h"
#include "drivers/cluster_file/cluster_file.h"
#include "drivers/secret_file/credentials.h"
#include "drivers/secure_dir/secure_folder.h"
#include "perf/e2e/deployed_page.h"
#include "perf/e2e/operator_tool.h"
#include "perf/e2e/report.h"
#include "perf/e2e/sequencer.h"
#include "perf/e2e/sequencer_ping.h"

namespace fulmar::perf {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

void say(const std::string& line) {
    fmt::print(stderr, "fulmar-perf: {}\n", line);
}

bool is_there(const fs::path& path) {
    std::error_code unknown;
    return fs::exists(path, unknown);
}

/// Returns the file with which the gateway and the application write. A site's folder has one for them.
Result<drivers::ClusterFile> writers_file(const drivers::ClusterFile& named) {
    const fs::path own = fs::path(named.path).parent_path() / kGuestApplication / "etc" / named.name / kGuestApplication;
    FULMAR_TRY(file, is_there(own.string() + ".toml") ? drivers::read_cluster_file(own.string() + ".toml") : Result(named));
    // A gateway's file leaves that to its driver's settings.
    if (const fs::path secure = fs::path(file.path).replace_extension(".secure"); file.secure_dir.empty() && is_there(secure)) {
        file.secure_dir = secure;
        file.secure = named.secure;
        // The tool needs it too, if no driver runs.  NOLINTNEXTLINE(concurrency-mt-unsafe): there is one thread so far
        (void)::setenv("FULMAR_SECURE_DIR", secure.c_str(), 0);
    }
    return file;
}

class Deployed {
  public:
    Deployed(Options options, ClusterOptions cluster, const DeployedOptions& deployed, drivers::ClusterFile named)
        : options_(std::move(options)),
          cluster_(std::move(cluster)),
          deployed_(deployed),
          named_(std::move(named)),
          tool_(deployed.program, deployed.admin.empty() ? named_.path : deployed.admin) {}

    /// Checks all that it can before anything enters the log.
    [[nodiscard]] Status prepare();
    /// Returns whether all messages came back.
    [[nodiscard]] Result<bool> measure();
    [[nodiscard]] Status retire() const;
    [[nodiscard]] Status leave_report(bool is_well);

  private:
    [[nodiscard]] bool has_gateway() const { return deployed_.role != "application"; }
    [[nodiscard]] bool has_application() const { return deployed_.role != "gateway"; }
    [[nodiscard]] Status choose_driver();
    [[nodiscard]] Status check_names() const;
    [[nodiscard]] Status start(SequencerPing& ping) const;
    [[nodiscard]] Unexpected<Error> not_admitted(const std::string& why) const;
    [[nodiscard]] std::vector<std::string> machines() const;

    Options options_;
    ClusterOptions cluster_;
    const DeployedOptions& deployed_;
    const drivers::ClusterFile named_;
    const OperatorTool tool_;
    drivers::Sealing sealing_;
    SequencerOptions sequencer_;
    Json results_{{"test", "deployed sequencer"}, {"measurements", Json::array()}};
};

Unexpected<Error> Deployed::not_admitted(const std::string& why) const {
    const fs::path folder = fs::path(named_.path).parent_path();
    const bool is_site = is_there(folder / "deploy");
    const std::string commands = fmt::format("`fulmar site gateway {} {} --application && {}`",
        is_site ? config::shell_word(folder.string()) : "SITE", kGuestApplication,
        is_site ? config::shell_word((folder / "deploy").string()) : "SITE/deploy");
    return fail(ErrorCode::kGeneric, fmt::format("{}; to admit '{}', run {}{}", why, kGuestApplication, commands,
        is_site ? "" : " in a deployment of `fulmar init`"));
}

Status Deployed::choose_driver() {
    FULMAR_TRY(file, writers_file(named_));
    sealing_ = drivers::Sealing::of(&file);
    if (options_.ports.empty() && !file.port.empty() && options_.dir.empty()) {
        options_.ports = {file.port};
    }
    options_.cpu = options_.cpu >= 0 ? options_.cpu : config::parse_int32(file.cpu).value_or(-1);
    const bool may_attach = !options_.inline_driver && options_.ports.empty() && options_.settings.empty();
    if (options_.dir.empty() && may_attach && !file.driver_dir.empty() && drivers::probe_driver(file.driver_dir)) {
        options_.dir = file.driver_dir;
    }
    options_.inline_driver = options_.dir.empty();
    if (options_.inline_driver) {
        options_.ports.resize(std::max<std::size_t>(options_.ports.size(), 1), "udp");
        sealing_.add_to(options_.settings);
    }
    if (options_.inline_driver && !sealing_.dir.empty()) {
        FULMAR_TRY(folder, drivers::read_secure_folder(sealing_.dir));
        const LinkRole role = folder.roles.judge(folder.credentials->own()).value();
        if (role == LinkRole::kOperator || role == LinkRole::kReader) {
            return not_admitted(fmt::format("{} has the role {}, which may not write", file.path, link_role_name(role)));
        }
    }
    cluster_.ingress = sequencer_.members = file.members;
    if (!file.credentials_file.empty()) {
        FULMAR_TRY(credentials, drivers::read_credentials(file.credentials_file));
        sequencer_.credentials = std::move(credentials);
    }
    return Done{};
}

Status Deployed::check_names() const {
    FULMAR_TRY(names, tool_.names());
    const bool has_own = names.applications.erase(kGuestApplication) > 0;
    if (!names.applications.empty() && !deployed_.allows_others) {
        return fail(ErrorCode::kGeneric,
            base::printable(fmt::format("the cluster has other applications ({}), which the load would slow down: measure "
                                        "a cluster without them, or add --beside-others", fmt::join(names.applications, ", "))));
    }
    const bool is_served = names.running.contains(kGuestApplication);
    if ((has_application() && is_served) || (has_gateway() && names.running.contains(kGuestGateway))) {
        return fail(ErrorCode::kGeneric, "another measurement runs in this cluster, or was killed a moment ago: wait until it has ended");
    }
    if (!has_application() && !is_served) {
        return fail(ErrorCode::kGeneric, "no application answers: first start this command with --role application on its machine");
    }
    // That of a killed run would be replayed.
    return has_application() && has_own ? tool_.retire({kGuestApplication}) : Done{};
}

Status Deployed::prepare() {
    say(fmt::format("the messages of this measurement stay in the log of '{}' and in its backups", base::printable(named_.name)));
    FULMAR_TRY_VOID(choose_driver());
    FULMAR_TRY_VOID(check_names());
    std::error_code failed;
    if (has_gateway() && ((fs::create_directories(deployed_.out, failed), failed) || ::access(deployed_.out.c_str(), W_OK) != 0)) {
        return fail(ErrorCode::kGeneric, "the report cannot be written into " + config::quoted(deployed_.out) + ": name another folder with --out");
    }
    cluster_.durability = tool_.durability();
    sequencer_.on_error = [](const Error& error) { say(error.message); };
    if (cluster_.egress != ClusterOptions().egress) {
        sequencer_.channel = "aeron:udp?endpoint=" + cluster_.egress + ":0";
    }
    return Done{};
}

Status Deployed::start(SequencerPing& ping) const {
    if (has_application()) {
        if (const Status started = ping.start_application(); !started) {
            // A name that the members do not list counts as taken.
            const std::array refusals{EndReason::kRefused, EndReason::kNameTaken, EndReason::kAuthenticationRejected};
            return std::ranges::count(refusals, ping.end_reason()) > 0 ? not_admitted(started.error().message) : started;
        }
    }
    return has_gateway() ? ping.open_gateway() : Done{};
}

Result<bool> Deployed::measure() {
    FULMAR_TRY(stage, ClusterStage::open(options_, cluster_, true));
    FULMAR_TRY_VOID(sealing_.check(stage->node->client()));
    SequencerPing ping(*stage, sequencer_, {kGuestApplication, kGuestGateway, true});
    FULMAR_TRY_VOID(start(ping));
    bool is_well = true;
    if (has_gateway()) {
        ping.on_measured = [this](const Json& figures) { results_["measurements"].push_back(figures); };
        is_well = ping.measure_all();
    } else {
        say("the application is live: now start this command with --role gateway on the gateway's machine");
        ping.serve();
        is_well = !ping.error() || ping.end_reason() == EndReason::kRetired;
    }
    if (!is_well) {
        say(ping.error() ? ping.error()->message : "some messages got no answer within 5 s: see `fulmar status`");
    }
    if (const auto highest = ping.highest_rate()) {
        results_.update({{"p999_max_us", cluster_.limit_us}, {"highest_rate", *highest}});
    }
    results_.update({{"device", options_.inline_driver ? stage->node->device() : "the driver in " + options_.dir},
        {"is_sealed", client::link_mode(stage->node->client().counters()) != layout::LinkMode::kOff}});
    return is_well;
}

Status Deployed::retire() const {
    return has_gateway() ? tool_.retire({kGuestGateway, kGuestApplication}) : tool_.retire({kGuestApplication});
}

/// A site's folder says how ssh reaches each member. Without one, the members' addresses are tried.
std::vector<std::string> Deployed::machines() const {
    std::vector<std::string> names = deployed_.machines;
    const auto members = cluster_client::parse_endpoints(named_.members);
    for (std::size_t at = 0; deployed_.machines.empty() && members && at < members->size(); ++at) {
        const auto& member = (*members)[at];
        std::string name = member.endpoint.substr(0, member.endpoint.rfind(':'));
        std::erase_if(name, [](char each) { return each == '[' || each == ']'; });
        std::ifstream(fs::path(named_.path).parent_path() / fmt::format("host{}/machines", member.member_id)) >> name;
        if (std::ranges::count(names, name) == 0 && name != "localhost" && !name.starts_with("127.")) {
            names.push_back(name);
        }
    }
    std::erase_if(names, [](const std::string& name) { return name == "none" || name.starts_with('-'); });
    return names;
}

Status Deployed::leave_report(bool is_well) {
    if (!has_gateway()) {
        return Done{};
    }
    const std::vector<std::string> asked = stop_requested() ? std::vector<std::string>() : machines();
    say(base::printable(fmt::format("asking `fulmar doctor` on this machine{}{}", asked.empty() ? "" : ", and by ssh on ", fmt::join(asked, ", "))));
    results_.update({{"pass", is_well}, {"is_complete", is_well && !stop_requested()}, {"cluster", named_.name},
        {"members", named_.members}, {"durability", cluster_.durability}, {"size", options_.size_min},
        {"doctors", tool_.ask_doctors(options_.dir, asked, "/dev/shm/fulmar-node-" + named_.name)}, {"env", environment()}});
    const auto text = [this](int indent) { return results_.dump(indent, ' ', false, Json::error_handler_t::replace) + "\n"; };
    const fs::path out = deployed_.out;
    if (!(std::ofstream(out / "results.json") << text(1)).flush() || !(std::ofstream(out / "index.html") << deployed_page(results_)).flush()) {
        return fail(ErrorCode::kGeneric, "the report cannot be written into " + config::quoted(deployed_.out) + ": make room there");
    }
    if (options_.json) {
        fmt::print("{}", text(-1));
        return Done{};
    }
    if (results_.contains("highest_rate")) {
        fmt::print("{}\n", highest_rate_text(results_["highest_rate"], cluster_.limit_us));
    }
    fmt::print("{} has the curves, and {} the figures\n", (out / "index.html").string(), (out / "results.json").string());
    return Done{};
}

}  // namespace

int run_deployed(Options options, ClusterOptions cluster, const DeployedOptions& deployed) {
    auto named = drivers::read_cluster_file(deployed.cluster.value_or(""));
    if (!named) {
        return cannot_run(named.error());
    }
    Deployed run(std::move(options), std::move(cluster), deployed, *std::move(named));
    if (const Status prepared = run.prepare(); !prepared) {
        return cannot_run(prepared.error());
    }
    const Result<bool> is_well = run.measure();
    int status = is_well ? (*is_well ? 0 : 1) : cannot_run(is_well.error());
    for (const Status& step : {run.retire(), is_well ? run.leave_report(*is_well) : Status(Done{})}) {
        if (!step) {
            say(step.error().message);
            status = std::max(status, 1);
        }
    }
    return status;
}

}  // namespace fulmar::perf
