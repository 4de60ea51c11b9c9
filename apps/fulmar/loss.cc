// fulmar loss: which streams lost packets, and what never arrived.
#include <fmt/format.h>
#include <memory>
#include <nlohmann/json.hpp>
#include <set>
#include <string_view>
#include <utility>

#include "apps/fulmar/command.h"
#include "apps/watch/driver_view.h"
#include "base/printable.h"
#include "base/units.h"
#include "layout/loss_report.h"

namespace fulmar::cli {

namespace {

std::string_view kind_of_loss(const layout::LossRecord& record) {
    namespace mark = layout::loss_mark;
    for (const auto& [ending, kind] : {std::pair{mark::kForGood, "for_good"}, {mark::kSilence, "silence"},
             {mark::kSkipped, "skipped"}, {mark::kRaw, "raw"}}) {
        if (record.source.ends_with(ending)) {
            return kind;
        }
    }
    return "on_the_way";
}

void print_loss_summary(const std::multiset<std::string_view>& kinds) {
    fmt::print("{} lost packets on the way, which a receiver asks for again unless reliable=false\n",
        base::count_text(kinds.count("on_the_way"), "stream"));
    if (const std::size_t count = kinds.count("for_good") + kinds.count("skipped"); count > 0) {
        fmt::print("{} lost data that was not sent again\n", base::count_text(count, "stream"));
    }
    if (const std::size_t count = kinds.count("raw"); count > 0) {
        fmt::print("{} had gaps\n", base::count_text(count, "raw subscription"));
    }
    if (const std::size_t count = kinds.count("silence"); count > 0) {
        fmt::print("{} timed out, so the last messages may be missing\n", base::count_text(count, "stream"));
    }
}

int list_losses(const Common& common) {
    auto mapping = watch::open_file(common.dir, layout::kLossReportFileName);
    if (!mapping) {
        return report("loss", mapping.error());
    }
    layout::LossReportCursor cursor((*mapping)->bytes());
    layout::LossRecord record;
    std::multiset<std::string_view> kinds;
    while (cursor.next(record)) {
        const std::string_view kind = kind_of_loss(record);
        const bool is_raw = kind == "raw";
        kinds.insert(kind);
        if (common.json) {
            const nlohmann::ordered_json line{{"count", record.observation_count},
                {"bytes_lost", is_raw ? 0 : record.total_bytes_lost},
                {"datagrams_lost", is_raw ? record.total_bytes_lost : 0},
                {"first_ms", record.first_observation_ms}, {"last_ms", record.last_observation_ms},
                {"session_id", record.session_id}, {"stream_id", record.stream_id},
                {"channel", record.channel}, {"source", record.source}, {"kind", kind}};
            print_json(line);
        } else if (kind == "silence") {
            fmt::print("stream {} from {}: {}, first {}, last {}\n  {}\n", record.stream_id,
                base::printable(record.source), base::count_text(record.observation_count, "time"),
                time_text(record.first_observation_ms), time_text(record.last_observation_ms),
                base::printable(record.channel));
        } else {
            fmt::print("session {} stream {} from {}: {} {} in {} losses, first {}, last {}\n  {}\n",
                record.session_id, record.stream_id, base::printable(record.source), record.total_bytes_lost,
                is_raw ? "datagrams" : "B", record.observation_count, time_text(record.first_observation_ms),
                time_text(record.last_observation_ms), base::printable(record.channel));
        }
    }
    if (!common.json) {
        print_loss_summary(kinds);
    }
    return kExitPass;
}

}  // namespace

Run add_loss(CLI::App& app) {
    auto common = std::make_shared<Common>();
    auto* verb =
        app.add_subcommand("loss", "show the streams that lost packets, and the data that never arrived");
    add_common(*verb, *common);
    return [common] { return list_losses(*common); };
}

}  // namespace fulmar::cli
