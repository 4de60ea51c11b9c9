// fulmar sequencer log: exports the order from running members, from a member's directory, or from a backup.
#include "apps/fulmar/sequencer/log.h"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/fulmar/backup/verbs.h"
#include "apps/fulmar/sbe_schema.h"
#include "apps/fulmar/sequencer/verbs.h"
#include "drivers/flags/number_flags.h"

namespace fulmar::cli {

namespace {

constexpr std::string_view kExportVerb = "sequencer log";
constexpr double kExportTimeout_s = 30;

struct OrderLogOptions {
    LiveSource live;
    std::string member_dir;
    std::string backup_dir;
    std::uint64_t first_manifest = 1;
    std::string from;
    std::string to;
    OrderSelection selection;
    bool is_csv = false;
    std::vector<std::string> schemas;
};

Status complete_selection(OrderLogOptions& options) {
    using Kind = Bound::Kind;
    OrderSelection& selection = options.selection;
    FULMAR_TRY(from, parse_from(options.from));
    FULMAR_TRY(to, parse_to(options.to));
    // Answers follow their cause.
    const bool begins_at_cause = from.is(Kind::kNone) && selection.cause != 0;
    selection.from = begins_at_cause ? Bound{.kind = Kind::kNumber, .number = selection.cause} : from;
    selection.to = to;
    if (selection.from.is(Kind::kEnd)) {
        return fail(ErrorCode::kGeneric,
            "--from takes an index or a time: `fulmar sequencer status` shows the newest index");
    }
    if (selection.from.is(selection.to.kind) &&
        selection.begins_after(selection.to.number, selection.to.time_ns)) {
        return fail(ErrorCode::kGeneric, "the export would begin at " + selection.from.text() +
                                             ", after its end at " + selection.to.text() +
                                             ": give a later --to");
    }
    options.live.ends_when_live |= selection.to.is(Kind::kEnd);
    options.live.has_timeout |= options.live.ends_when_live || !selection.to.is(Kind::kNone);
    return Done{};
}

Status check_export_source(const OrderLogOptions& options) {
    if (options.live.login.addresses.members.empty() && options.member_dir.empty() &&
        options.backup_dir.empty()) {
        return fail(ErrorCode::kGeneric, "say what to read, with --members, --member-dir or --backup-dir");
    }
    return Done{};
}

Result<std::vector<sbe::ResolvedSchema>> read_export_schemas(const std::vector<std::string>& paths) {
    std::vector<sbe::ResolvedSchema> schemas;
    for (const std::string& path : paths) {
        FULMAR_TRY(schema, read_schema(path));
        FULMAR_TRY(resolved, sbe::ResolvedSchema::resolve(std::move(schema)));
        schemas.push_back(std::move(resolved));
    }
    return schemas;
}

Status export_order(const OrderLogOptions& options) {
    FULMAR_TRY(schemas, read_export_schemas(options.schemas));
    const OrderFormat format = options.live.common.json ? OrderFormat::kJson
                               : options.is_csv         ? OrderFormat::kCsv
                                                        : OrderFormat::kText;
    OrderFormatter formatter(format, std::move(schemas));
    ExportConsole console(kExportVerb);
    OrderExport out(options.selection, formatter,
        {.write = [&](std::string_view lines) { return console.write(lines); },
            .tell = [&](const std::string& line) { console.tell(line); }});
    const Status read = !options.member_dir.empty() ? export_from_directory(options.member_dir, out, console)
                        : !options.backup_dir.empty()
                            ? export_from_backup(options.backup_dir, options.first_manifest, out, console)
                            : export_from_members(options.live, out, console);
    const bool is_cut_short = out.wants_more() && stop_requested();
    const Status finished = out.finish();
    FULMAR_TRY_VOID(read);
    FULMAR_TRY_VOID(finished);
    // A signal is the normal end only of an export that follows the order for ever.
    const bool has_end = options.live.login.addresses.members.empty() || options.live.ends_when_live ||
                         !options.selection.to.is(Bound::Kind::kNone);
    if (is_cut_short && has_end) {
        return fail(ErrorCode::kGeneric, "it was interrupted, so the export is incomplete");
    }
    return Done{};
}

void add_export_sources(CLI::App& verb, OrderLogOptions& options) {
    options.live.login.timeout_s = kExportTimeout_s;
    add_member_login(verb, options.live.login, "a client of the cluster");
    CLI::Option* members = verb.get_option("--members")->required(false);
    verb.get_option("--timeout")
        ->needs(members)
        ->description(
            "seconds to wait for silent members; without it, an export without an end waits for ever");
    CLI::Option* directory = verb.add_option("--member-dir", options.member_dir,
                                     "read a member's directory instead: `dir` of its configuration")
                                 ->excludes(members);
    verb.add_option("--backup-dir,--backup", options.backup_dir, "read a backup's directory instead")
        ->excludes(members)
        ->excludes(directory);
    add_first_manifest(verb, options.first_manifest);
    verb.get_option("--first-manifest")->needs("--backup-dir");
}

void add_export_selection(CLI::App& verb, OrderLogOptions& options) {
    verb.add_option(
            "--from", options.from, "begin with this index or time; by default, with the oldest event")
        ->type_name("INDEX|TIME");
    verb.add_option("--to", options.to, "stop after this index or time")->type_name("INDEX|TIME|end");
    verb.add_flag("--end", options.live.ends_when_live, "stop where the order ends now");
    verb.add_option("--source", options.selection.sources,
        "only the events of this gateway or application; it may be repeated");
    verb.add_option("--cause", options.selection.cause, "only the messages that answer this index")
        ->check(drivers::positive());
    verb.add_option("--after-position", options.selection.after_position,
            "only what follows this position of the log, such as a recovery's cut")
        ->check(drivers::non_negative())
        ->needs("--member-dir")
        ->excludes("--from");
    verb.add_option("--count", options.selection.count, "stop after this many lines")
        ->check(drivers::positive());
}

}  // namespace

void ExportConsole::tell(const std::string& line) {
    progress_.erase();
    (void)report(verb_, {ErrorCode::kGeneric, line});
}

void ExportConsole::show_progress(std::int64_t done, std::int64_t total) {
    if (done >= 0 && total > done) {
        progress_.show(
            "reading the log", static_cast<std::uint64_t>(done), static_cast<std::uint64_t>(total));
    }
}

Status ExportConsole::write(std::string_view lines) {
    if (is_output_terminal_) {
        progress_.erase();
    }
    if (std::fwrite(lines.data(), 1, lines.size(), stdout) != lines.size() || std::fflush(stdout) != 0) {
        return fail(ErrorCode::kGeneric, "the export is incomplete, since its output cannot be written: " +
                                             std::generic_category().message(errno));
    }
    return Done{};
}

LogTaker taker_for(OrderExport& out, ExportConsole& console, std::int64_t begin, std::int64_t end) {
    return {.take =
                [&out](std::span<const std::byte> message, std::int64_t position) {
                    position < out.selection().after_position ? out.pass(message) : out.take(message);
                },
        .wants_more = [&out] { return out.wants_more(); },
        .on_progress =
            [&console, begin, end](std::int64_t position) {
                console.show_progress(position - begin, end - begin);
                return !stop_requested();
            }};
}

Run add_sequencer_log(CLI::App& sequencer) {
    auto options = std::make_shared<OrderLogOptions>();
    auto* verb = sequencer.add_subcommand("log",
        "print the order as text, JSON or CSV, from running members, a member's directory or a backup");
    add_common(*verb, options->live.common);
    verb->add_flag("--csv", options->is_csv, "comma-separated values, after a line of names")
        ->excludes("--json");
    verb->add_option("--schema", options->schemas,
        "decode messages into fields by this SBE schema's XML; it may be repeated");
    add_export_sources(*verb, *options);
    add_export_selection(*verb, *options);
    verb->footer(
        "With --members it keeps following the order, unless --to, --end or --count ends it.\n"
        "Times are UTC, such as 2026-01-31T12:34:56.789Z; --from and --to also take an offset such as +01:00.\n"
        "Every format holds a message's exact bytes: JSON and CSV as `hex`, and text after the first `: `,\n"
        "with \\\\ and \\xNN as escapes. The exit status is 1 if a part of the selection is missing, or if\n"
        "no leader confirms its end.");
    return [options, verb] {
        options->live.has_timeout = verb->count("--timeout") > 0;
        if (options->live.has_timeout) {
            options->live.leader_timeout = options->live.login.timeout();
        }
        for (const Status& valid : {check_export_source(*options), complete_selection(*options)}) {
            if (!valid) {
                return report(kExportVerb, valid.error(), kExitUsage);
            }
        }
        watch_signals();
        const Status done = export_order(*options);
        return done ? kExitPass : report(kExportVerb, done.error());
    };
}

}  // namespace fulmar::cli
