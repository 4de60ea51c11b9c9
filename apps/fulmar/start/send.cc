// fulmar send: requests to an application, and its answers.
#include <algorithm>
#include <array>
#include <deque>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <memory>
#include <optional>
#include <unistd.h>

#include "apps/fulmar/cluster/member_options.h"
#include "apps/fulmar/cluster/tool_client.h"
#include "apps/fulmar/line_input.h"
#include "apps/fulmar/line_output.h"
#include "apps/fulmar/sbe_json.h"
#include "apps/fulmar/sbe_schema.h"
#include "apps/fulmar/start/json_sbe.h"
#include "apps/fulmar/start/verbs.h"
#include "base/printable.h"
#include "base/text_encoding.h"
#include "client/link_state.h"
#include "drivers/flags/number_flags.h"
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
    std::int64_t window = 1;
};

class Sender {
  public:
    Sender(const SendOptions& options, std::optional<sbe::ResolvedSchema> schema)
        : options_(options), schema_(std::move(schema)) {}

    /// The exit status so far. A timeout outranks the others, since its request may take effect.
    [[nodiscard]] int status() const { return status_; }

    /// Returns when the window has room again. `line` is 0 for the words of the command line.
    void send(std::string_view text, std::uint64_t line) {
        const auto raw = std::as_bytes(std::span(text));
        const auto request = schema_ ? encode_json(*schema_, text) : std::vector(raw.begin(), raw.end());
        if (!request) {
            return stop(place_of(line) + request.error().message, kExitUsage);
        }
        if (options_.window == 1) {
            output_.flush();
        }
        if (std::ferror(stdout) != 0) {
            return stop(
                place_of(line) + "not sent, since earlier answers could not be written: repair the output",
                kExitTimedOut);
        }
        if (const Status open = requester_ ? Done{} : connect(); !open) {
            return stop(open.error().message, kExitFailed);
        }
        // The gateway has limits of its own on what is in flight.
        Status taken = submit(*request, line);
        for (; !taken && !open_.empty(); taken = submit(*request, line)) {
            await_answers(open_.size() / 2);
            if (status_ != kExitPass) {
                return;
            }
        }
        if (!taken) {
            conclude({line, without_answer(Answer::Outcome::kRefused, taken.error().message)});
        }
        await_answers(static_cast<std::size_t>(options_.window) - 1);
    }

    /// Prints answers until the input has something to read, or no request is open.
    void await_input(const LineInput& input) {
        while (!open_.empty() && !input.is_ready() && !stop_requested()) {
            poll(STDIN_FILENO);
        }
        if (!input.has_line()) {
            output_.flush();
        }
    }

    /// The gateway keeps its name while the input is silent.
    void keep_alive() {
        while (requester_ && !stop_requested() && requester_->poll() > 0) {
        }
        print_ended();
        output_.flush();
    }

    /// Reports a failure after the answers to all earlier requests.
    void stop(const std::string& why, int status) {
        await_answers(0);
        complain(why, status);
    }

    /// After a success it tells the members that the streams have ended, so that they report no loss.
    int finish() {
        await_answers(0);
        output_.flush();
        if (status_ == kExitPass && std::ferror(stdout) != 0) {
            complain("the requests were sent, but their answers could not be written: repair the output",
                kExitTimedOut);
        }
        if (status_ == kExitPass && client_) {
            requester_.reset();
            client_->drain();
        }
        return status_;
    }

  private:
    struct Sent {
        std::uint64_t line = 0;
        std::optional<Answer> answer;
    };

    static std::string place_of(std::uint64_t line) {
        return line == 0 ? "" : fmt::format("line {}: ", line);
    }
    static Answer without_answer(Answer::Outcome outcome, std::string_view why) {
        const auto bytes = std::as_bytes(std::span(why));
        return {.outcome = outcome, .bytes = {bytes.begin(), bytes.end()}};
    }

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

    Status submit(std::span<const std::byte> request, std::uint64_t line) {
        Sent& sent = open_.emplace_back(line);
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): send() has connected
        Status taken = requester_->request(
            request, options_.login.timeout(), [&sent](const Answer& answer) { sent.answer = answer; });
        if (!taken) {
            open_.pop_back();
        }
        return taken;
    }

    void await_answers(std::size_t left_open) {
        while (open_.size() > left_open && !stop_requested()) {
            poll();
        }
        if (stop_requested()) {
            std::ranges::for_each(open_, [this](const Sent& sent) { conclude(sent); });
            open_.clear();  // Nothing polls the requester after a signal.
        }
    }

    void poll(int descriptor = -1) {
        output_.flush();
        // NOLINTNEXTLINE(bugprone-unchecked-optional-access): a request is open
        (void)requester_->poll(kSignalLook, descriptor);
        print_ended();
    }

    void print_ended() {
        for (; !open_.empty() && open_.front().answer; open_.pop_front()) {
            conclude(open_.front());
        }
    }

    void conclude(const Sent& sent) {
        static const Answer interrupted = without_answer(
            Answer::Outcome::kTimedOut, "interrupted, and the request may take effect all the same");
        const Answer& answer = sent.answer ? *sent.answer : interrupted;
        print(answer);
        if (!answer) {
            const bool is_refused = answer.outcome == Answer::Outcome::kRefused;
            complain(place_of(sent.line) + (is_refused ? "refused: " : "") + std::string(answer.text()),
                is_refused ? kExitRefused : kExitTimedOut);
        }
    }

    void complain(const std::string& why, int status) {
        output_.flush();
        status_ = std::max(status_, report("send", {ErrorCode::kGeneric, why}, status));
    }

    /// Returns nothing without a schema, and if the schema does not describe the answer.
    [[nodiscard]] std::string decoded(const Answer& answer) {
        if (!schema_ || !answer) {
            return "";
        }
        if (const auto walked = sbe::walk(*schema_, answer.bytes, visitor_); !walked) {
            complain("the schema does not describe the answer: " + walked.error().text(), kExitPass);
            return "";
        }
        return std::string(visitor_.open_message()) + '}';
    }

    void print(const Answer& answer) {
        constexpr std::array kOutcomes{"answered", "refused", "timed_out"};
        const std::string message = decoded(answer);
        if (options_.common.json) {
            note_json_printed();
            drivers::JsonText line(output_.text());
            line.raw('{');
            line.key("pass").raw(answer ? "true" : "false");
            line.key("outcome").text(kOutcomes.at(static_cast<std::size_t>(answer.outcome)));
            line.key("in_order").raw(answer.is_in_order ? "true" : "false");
            line.key("index").number(answer.index);
            line.key("text").text(answer.text());
            line.key("hex").hex(answer ? answer.text() : "");
            line.key("decoded").raw(message.empty() ? "null" : message);
            line.raw('}');
        } else if (!answer) {
            return;
        } else if (message.empty() && is_terminal_) {
            // A terminal must not obey the application's bytes.
            base::append_printable(answer.text(), output_.text());
        } else {
            output_.text() += message.empty() ? answer.text() : message;
        }
        output_.end_line();
    }

    const SendOptions& options_;
    const std::optional<sbe::ResolvedSchema> schema_;
    const bool is_terminal_ = ::isatty(STDOUT_FILENO) != 0;
    JsonVisitor visitor_;
    LineOutput output_;
    int status_ = kExitPass;
    std::optional<ToolClient> client_;  // It has the driver, if the tool has started its own.
    std::deque<Sent> open_;
    std::optional<Requester> requester_;
};

void send_lines(Sender& sender) {
    LineInput input;
    for (std::uint64_t number = 1; sender.status() == kExitPass; ++number) {
        const auto next = input.next([&sender] { sender.keep_alive(); });
        if (!next) {
            return sender.stop(next.error().message, kExitFailed);
        }
        if (!*next) {
            return stop_requested() ? sender.stop("interrupted before the end of the input", kExitFailed)
                                    : void();
        }
        std::string_view line = **next;
        if (number == 1 && base::has_utf16_mark(line)) {
            return sender.stop("the input is UTF-16: save it as UTF-8", kExitUsage);
        }
        line.remove_prefix(number == 1 && line.starts_with(base::kUtf8Mark) ? base::kUtf8Mark.size() : 0);
        if (line.ends_with('\r')) {
            line.remove_suffix(1);
        }
        if (!line.empty() && sender.status() == kExitPass) {
            sender.send(line, number);
        }
        sender.await_input(input);
    }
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
    verb->add_option("--window", options->window, "how many lines may await their answers at once")
        ->capture_default_str()
        ->check(drivers::positive());
    add_common(*verb, options->common);
    add_member_login(*verb, options->login, "a client");
    verb->footer(
        "The exit status is 0 for an answer, 3 for a refusal, and 4 for a timeout or a failed output. After 4 the request\n"
        "may have taken effect. With 1 or 2 it was not sent. Lines are sent one after another, until one has no answer.\n"
        "With --window, later lines may have been sent by then. Their outcomes are printed too, in the input's order.\n"
        "Empty lines and the ends of lines are left out. If a word begins with -, put -- before the first word.\n"
        R"(Further members of an SBE header are zero, unless the JSON has "header":{...}.)");
    return [options] {
        auto schema = read_send_schema(options->schema);
        if (!schema) {
            return report("send", schema.error(), kExitUsage);
        }
        watch_signals();
        Sender sender(*options, *std::move(schema));
        options->words.empty() ? send_lines(sender)
                               : sender.send(fmt::format("{}", fmt::join(options->words, " ")), 0);
        return sender.finish();
    };
}

}  // namespace fulmar::cli
