#include "apps/fulmar/cluster/member_line.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "apps/fulmar/cluster/await_call.h"
#include "apps/fulmar/cluster/member_search.h"
#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/cluster/remote_line.h"
#include "apps/fulmar/cluster_option.h"
#include "base/printable.h"
#include "health/trouble_list.h"

namespace fulmar::cli {

CallResult<operator_client::AnswerBytes> MemberLine::ask(const sequencer::StatusQuestion& question) {
    operator_client::RequestCall call(connection_, operator_client::request_for(question));
    return await_call(client_, call, driver_);
}

CallResult<Done> MemberLine::command(const operator_client::ClusterCommand& command) {
    operator_client::ClusterCall call(connection_, command, now());
    return await_call(client_, call, driver_);
}

std::shared_ptr<StatusOptions> add_status_options(CLI::App& verb) {
    auto options = std::make_shared<StatusOptions>();
    add_common(verb, options->common);
    add_member_login(verb, options->login, "a client");
    verb.get_option("--members")->required(false);
    verb.footer(
        "With --dir alone this is the view of the member whose `driver-dir` that is. With --members it is the\n"
        "leader's view, from any machine; the tool starts a driver of its own if the machine has none.");
    return options;
}

CallResult<std::unique_ptr<MemberLine>> open_line(const StatusOptions& options, std::string_view verb) {
    if (options.is_remote()) {
        return open_remote_line(options.common, verb, options.login, options.wait_for_others);
    }
    const Common common{search_member_again(options.common.dir), options.common.json};
    FULMAR_TRY(line, OperatorLine::open(common, verb, options.login.timeout()));
    return std::unique_ptr<MemberLine>(std::move(line));
}

namespace {

/// Returns the options that another command needs to reach the members as this one does.
std::vector<std::string> options_to_repeat(const StatusOptions& given) {
    const auto* const file = cluster_in_use();
    std::vector<std::string> options;
    const auto repeat = [&options](const char* name, const std::string& value) {
        if (!value.empty()) {
            options.insert(options.end(), {name, value});
        }
    };
    if (file == nullptr) {
        repeat("--members", given.login.addresses.members);
    } else if (is_cluster_named()) {
        repeat("--cluster", file->path);
    }
    if (file == nullptr || file->credentials_file != given.login.credentials_file) {
        repeat("--credentials-file", given.login.credentials_file);
    }
    repeat("--channel", given.login.addresses.channel);
    if (given.common.dir != default_directory() &&
        (file == nullptr || file->driver_dir != given.common.dir)) {
        repeat("--dir", given.common.dir);
    }
    return options;
}

/// Without a login, a command goes by way of this machine's member if there is one.
health::Powers powers_of(const StatusOptions& options, const health::Trouble& told) {
    if (options.login.credentials_file.empty()) {
        if (has_paused_member(options.common.dir, options.login)) {
            return health::Powers::kQuestions;
        }
        const auto local = OperatorLine::open_instead_of_login(options.common, "status", options.login);
        return local && *local != nullptr ? health::Powers::kClusterVerbs : health::Powers::kQuestions;
    }
    return told.figures.contains("remote")   ? health::Powers::kClusterVerbs
           : told.figures.contains("admins") ? health::Powers::kSequencerVerbs
                                             : health::Powers::kQuestions;
}

}  // namespace

health::Reader reader_of(const StatusOptions& options, const MemberStatus& status) {
    const std::string_view dir = status->data<"directory">();
    health::Reader reader{
        .dir = dir.empty() ? options.common.dir : std::string(dir), .login = options.login.credentials_file};
    if (options.is_remote()) {
        reader.where = fmt::format(" on the machine of member {}", status->get<"memberId">());
        reader.options = options_to_repeat(options);
        // Only a member that tells a cause says what it takes from afar.
        if (const auto told = health::decode_cause(status->data<"troubles">())) {
            reader.powers = powers_of(options, told->trouble);
        }
    }
    return reader;
}

std::string own_view_note(const MemberStatus& status) {
    const std::int32_t leader = status->get<"leaderId">();
    const std::int32_t own = status->get<"memberId">();
    return fmt::format("this is the view of member {}, since {}", own,
        leader < 0 || leader == own ? std::string("no member serves clients")
                                    : fmt::format("member {} does not answer: it is out of reach", leader));
}

void print_outcome(const Common& common, const std::string& text, bool is_finished) {
    if (common.json) {
        print_json({{"pass", true}, {"finished", is_finished}, {"outcome", text}});
    } else {
        fmt::print("{}\n", base::printable(text));
    }
}

}  // namespace fulmar::cli
