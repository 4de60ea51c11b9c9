#include "apps/fulmar/start/dev_page.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "apps/fulmar/cluster/operator_line.h"
#include "apps/fulmar/sequencer/view.h"
#include "apps/fulmar/stored/message_json.h"
#include "apps/watch/driver_view.h"
#include "apps/watch/monitor.h"
#include "apps/watch/service/service_pages.h"
#include "cluster_member/member_counters.h"
#include "drivers/schema_file/schema_file.h"
#include "metrics/member_reading.h"

namespace fulmar::cli {

namespace {

Result<sbe::ResolvedSchema> read_page_schema(const std::string& path) {
    FULMAR_TRY(schema, drivers::read_schema_file(path));
    return sbe::ResolvedSchema::resolve(std::move(schema));
}

/// Answers `/api/messages` from one member's files and counters.
class MessagesRoute {
  public:
    MessagesRoute(std::string data_dir, std::string driver_dir, std::vector<std::string> schemas)
        : data_dir_(std::move(data_dir)), driver_dir_(std::move(driver_dir)), schemas_(std::move(schemas)) {}

    drivers::StatusPage answer(const drivers::PageRequest& request) {
        if (!drivers::is_loopback_host(request.host)) {
            return {.status = 403, .text = "Messages are shown only at localhost, 127.0.0.1 or [::1].\n"};
        }
        const auto values = drivers::parse_query(request.query);
        const auto query = values ? parse_message_query(*values) : Unexpected{values.error()};
        if (!query) {
            return {.status = 400, .text = query.error().message + "\n"};
        }
        auto json = search(*query);
        if (!json) {
            return {.status = 503, .text = json.error().message + "\n"};
        }
        return {.type = "application/json", .text = *std::move(json)};
    }

  private:
    Result<std::string> search(const MessageQuery& query) {
        FULMAR_TRY(end, committed_end());
        FULMAR_TRY(log, DirectoryLog::open(data_dir_, end));
        OrderBlocks blocks(log, {});
        Status named = Done{};
        SourceNames names(names_, [&](SourceNames::Table& table) { named = ask_for_names(table); });
        FULMAR_TRY(found, find_messages(query, blocks, names));
        OrderFormatter formatter(OrderFormat::kJson, read_schemas(found.notes));
        std::string json = messages_json(found, names, formatter);
        FULMAR_TRY_VOID(named);
        return json;
    }

    /// Returns the position up to which the log is both committed and in the member's files.
    [[nodiscard]] Result<std::int64_t> committed_end() const {
        FULMAR_TRY(driver, watch::DriverView::open(driver_dir_));
        for (const metrics::MemberReading& member : metrics::read_members(watch::look_at(driver))) {
            const auto applied = member.own.known(cluster::counter_type::kApplied);
            const auto durable = member.own.known(cluster::counter_type::kLogDurable);
            if (applied && durable) {
                return std::min(*applied, *durable);
            }
        }
        return not_running();
    }

    /// Only the member has all names at hand. The log may have a source's name gigabytes before its messages.
    Status ask_for_names(SourceNames::Table& table) const {
        if (!is_member_running(driver_dir_)) {
            return not_running();
        }
        FULMAR_TRY(line, OperatorLine::open({.dir = driver_dir_}, "dev", seconds(2)));
        FULMAR_TRY(order, view_order(*line));
        for (const SourceStatus& source : order.sources) {
            table[source.id] = source.name;
        }
        return Done{};
    }

    static Unexpected<Error> not_running() {
        return fail(ErrorCode::kGeneric, "The member does not run at the moment. Try again.");
    }

    /// A developer may be editing a schema, so a wrong one costs only its fields.
    std::vector<sbe::ResolvedSchema> read_schemas(std::vector<std::string>& notes) const {
        std::vector<sbe::ResolvedSchema> schemas;
        for (const std::string& path : schemas_) {
            if (auto schema = read_page_schema(path)) {
                schemas.push_back(*std::move(schema));
            } else {
                notes.push_back("A schema is not used: " + schema.error().message + ".");
            }
        }
        return schemas;
    }

    const std::string data_dir_;
    const std::string driver_dir_;
    const std::vector<std::string> schemas_;
    SourceNames::Table names_;
};

}  // namespace

Result<DevPageOptions> read_page_options(const std::vector<std::string>& schemas) {
    for (const std::string& path : schemas) {
        FULMAR_TRY_VOID(read_page_schema(path));
    }
    DevPageOptions options{.schemas = schemas};
    // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing sets the environment
    if (const char* file = std::getenv("FULMAR_NODE_HTTP_TOKEN_FILE"); file != nullptr) {
        FULMAR_TRY(token, drivers::read_token_file(file));
        options.token = std::move(token);
    }
    return options;
}

Result<std::unique_ptr<drivers::StatusServer>> serve_dev_page(
    const DevFolder& folder, int member, const DevPageOptions& options) {
    const std::string driver_dir = folder.driver_dir_of(member);
    const auto route = std::make_shared<MessagesRoute>(folder.data_of(member), driver_dir, options.schemas);
    watch::HttpOptions http;
    http.address = folder.address_of(member);
    http.token = options.token;
    http.is_announced = false;
    return watch::serve_member_pages(http, driver_dir, {},
        {{"/api/messages", [route](const drivers::PageRequest& request) { return route->answer(request); }}});
}

}  // namespace fulmar::cli
