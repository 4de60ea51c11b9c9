// fulmar send: requests to an application, and its answers.
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <unistd.h>

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/line_input.h"
#include "apps/fulmar/sbe_json.h"
#include "apps/fulmar/sbe_schema.h"
#include "apps/fulmar/start/json_sbe.h"
#include "apps/fulmar/start/verbs.h"
#include "base/printable.h"
#include "base/text_encoding.h"
#include "client/link_state.h"
#include "fulmar/requester.h"

namespace fulmar::cli {

namespace {

constexpr int kExitRefused = 3;
constexpr int kExitTimedOut = 4;
/// A signal is noticed within this time.
constexpr Duration kSignalLook = milliseconds(50);

struct SendOptions {
    Common common;
    MemberLogin login{.timeout_s = 15};
    std::vector<std::string> words;
    std::string application;
    std::string schema;
};

class Sender {
  public:
    Sender(const SendOptions& options, std::optional<sbe::ResolvedSchema> schema)
        : options_(options), schema_(std::move(schema)) {}

    /// Returns the exit status. `where` begins an error about this request.
    int send(std::string_view text, const std::string& where) {
        const auto raw = std::as_bytes(std::span(text));
        const auto request = schema_ ? encode_json(*schema_, text) : std::vector(raw.begin(), raw.end());
        if (!request) {
            return report("send", {ErrorCode::kGeneric, where + request.error().message}, kExitUsage);
        }
        if (const Status open = requester_ ? Done{} : connect(); !open) {
            return report("send", open.error());
        }
        const Answer answer = await_answer(*request);
        print(answer);
        if (answer) {
            return kExitPass;
        }
        const bool is_refused = answer.outcome == Answer::Outcome::kRefused;
        return report("send",
            {ErrorCode::kGeneric, where + (is_refused ? "refused: " : "") + std::string(answer.text())},
            is_refused ? kExitRefused : kExitTimedOut);
    }

    /// Tells the members that the streams have ended, so that they report no loss.
    void close() {
        requester_.reset();
        if (client_) {
            client_->drain();
        }
    }

    /// The gateway keeps its name while the input is silent.
    void keep_alive() {
        while (requester_ && requester_->poll() > 0) {
        }
    }

  private:
    /// A tenant's names begin with the first part of its driver's name.
    [[nodiscard]] std::string gateway_name() const {
        const CountersReader counters = (*client_)->counters();
        const std::string driver = client::own_link_name(counters);
        return client::own_link_role(counters) == LinkRole::kTenant
                   ? driver.substr(0, driver.find('.')) + ".send"
                   : "send";
    }

    Status connect() {
        FULMAR_TRY(client, ToolClient::open(options_.common, "send"));
        FULMAR_TRY(session, options_.login.session_options(*client, "send"));
        client_ = std::move(client);
        FULMAR_TRY(requester, Requester::open({.driver = {.dir = (*client_)->dir()},
                                  .sequencer = {.members = session.ingress_endpoints,
                                      .channel = session.egress_channel,
                                      .connect_timeout = options_.login.timeout(),
                                      .credentials = session.credentials},
                                  .name = gateway_name(),
                                  .application = options_.application,
                                  .shares_name = true,
                                  .gives_up = stop_requested}));
        requester_ = std::move(requester);
        return Done{};
    }

    Answer await_answer(std::span<const std::byte> request) {
        const auto without_answer = [](Answer::Outcome outcome, std::string_view why) {
            const auto bytes = std::as_bytes(std::span(why));
            return Answer{.outcome = outcome, .bytes = {bytes.begin(), bytes.end()}};
        };
        answer_.reset();
        const Status taken = requester_->request(
            request, options_.login.timeout(), [this](const Answer& answer) { answer_ = answer; });
        if (!taken) {
            return without_answer(Answer::Outcome::kRefused, taken.error().message);
        }
        while (!answer_ && !stop_requested()) {
            (void)requester_->poll(kSignalLook);
        }
        return answer_.value_or(without_answer(
            Answer::Outcome::kTimedOut, "interrupted, and the request may take effect all the same"));
    }

    /// Returns null without a schema, and if the schema does not describe the answer.
    [[nodiscard]] nlohmann::ordered_json decoded(const Answer& answer) const {
        JsonVisitor visitor;
        if (!schema_ || !answer) {
            return nullptr;
        }
        if (const auto walked = sbe::walk(*schema_, answer.bytes, visitor); !walked) {
            (void)report("send",
                {ErrorCode::kGeneric, "the schema does not describe the answer: " + walked.error().text()});
            return nullptr;
        }
        return std::move(visitor.message());
    }

    void print(const Answer& answer) const {
        constexpr std::array kOutcomes{"answered", "refused", "timed_out"};
        const nlohmann::ordered_json message = decoded(answer);
        if (options_.common.json) {
            const std::span bytes(reinterpret_cast<const unsigned char*>(answer.bytes.data()),
                answer ? answer.bytes.size() : 0);
            print_json({{"pass", static_cast<bool>(answer)},
                {"outcome", kOutcomes.at(static_cast<std::size_t>(answer.outcome))},
                {"in_order", answer.is_in_order}, {"index", answer.index}, {"text", answer.text()},
                {"hex", fmt::format("{:02x}", fmt::join(bytes, ""))}, {"decoded", message}});
        } else if (!message.is_null()) {
            print_json(message);
        } else if (answer) {
            // A terminal must not obey the application's bytes.
            fmt::print("{}\n",
                ::isatty(STDOUT_FILENO) != 0 ? base::printable(answer.text()) : std::string(answer.text()));
            (void)std::fflush(stdout);
        }
    }

    const SendOptions& options_;
    const std::optional<sbe::ResolvedSchema> schema_;
    std::optional<ToolClient> client_;  // It has the driver, if the tool has started its own.
    std::optional<Answer> answer_;
    std::optional<Requester> requester_;
};

int send_lines(Sender& sender) {
    LineInput input;
    for (std::uint64_t number = 1;; ++number) {
        const auto next = input.next([&sender] { sender.keep_alive(); });
        if (!next) {
            return report("send", next.error());
        }
        if (!*next) {
            break;
        }
        std::string_view line = **next;
        if (number == 1 && base::has_utf16_mark(line)) {
            return report("send", {ErrorCode::kGeneric, "the input is UTF-16: save it as UTF-8"}, kExitUsage);
        }
        line.remove_prefix(number == 1 && line.starts_with(base::kUtf8Mark) ? base::kUtf8Mark.size() : 0);
        if (line.ends_with('\r')) {
            line.remove_suffix(1);
        }
        if (const int status = line.empty() ? kExitPass : sender.send(line, fmt::format("line {}: ", number));
            status != kExitPass) {
            return status;
        }
    }
    return stop_requested() ? report("send", {ErrorCode::kGeneric, "interrupted before the end of the input"})
                            : kExitPass;
}

Result<std::optional<sbe::ResolvedSchema>> read_send_schema(const std::string& path) {
    if (path.empty()) {
        return std::optional<sbe::ResolvedSchema>();
    }
    FULMAR_TRY(schema, read_schema(path));
    FULMAR_TRY(resolved, sbe::ResolvedSchema::resolve(std::move(schema)));
    return std::optional(std::move(resolved));
}

}  // namespace

Run add_send(CLI::App& app) {
    auto options = std::make_shared<SendOptions>();
    auto* verb = app.add_subcommand("send", "send a request to an application, and print its first answer");
    verb->add_option("REQUEST", options->words, "the text; by default each line of the input is a request");
    verb->add_option("--to", options->application, "the application, if the cluster has several");
    verb->add_option("--schema", options->schema,
        R"(an SBE schema's XML; requests and answers are then JSON: {"message":NAME,"fields":{...}})");
    add_common(*verb, options->common);
    add_member_login(*verb, options->login, "a client");
    verb->footer(
        "The exit status is 0 for an answer, 3 for a refusal, and 4 for a timeout. After a timeout the request\n"
        "may have taken effect. With 1 or 2 it was not sent. Lines are sent one after another, until one has no answer.\n"
        "Empty lines and the ends of lines are left out. If a word begins with -, put -- before the first word.\n"
        R"(Further members of an SBE header are zero, unless the JSON has "header":{...}.)");
    return [options] {
        auto schema = read_send_schema(options->schema);
        if (!schema) {
            return report("send", schema.error(), kExitUsage);
        }
        watch_signals();
        Sender sender(*options, *std::move(schema));
        const int status = options->words.empty()
                               ? send_lines(sender)
                               : sender.send(fmt::format("{}", fmt::join(options->words, " ")), "");
        if (status == kExitPass) {
            sender.close();
        }
        return status;
    };
}

}  // namespace fulmar::cli
