#include "apps/fulmar-archive/topic_settings.h"

#include <algorithm>
#include <array>

#include "config/duration.h"
#include "config/size.h"
#include "config/text.h"

namespace fulmar::archived {
namespace {

using archive::TopicSettings;

constexpr std::array<std::string_view, 5> kTopicKeys{"channel", "stream", "remote", "keep", "keep-bytes"};

using Role = config::Word<LinkRole>;
constexpr std::array kWriterRoles{Role{"reader", LinkRole::kReader}, Role{"gateway", LinkRole::kGateway},
    Role{"operator", LinkRole::kOperator}, Role{"member", LinkRole::kMember}};

TopicSettings& topic_named(std::vector<TopicSettings>& topics, std::string_view name) {
    const auto found = std::ranges::find(topics, name, &TopicSettings::name);
    return found != topics.end() ? *found : topics.emplace_back(TopicSettings{.name = std::string(name)});
}

/// A limit that lacks its unit would delete nearly everything, so it is refused.
Status set_limit(TopicSettings& topic, std::string_view key, std::string_view value) {
    const auto refuse = [](const std::string& why) { return fail(ErrorCode::kGeneric, why); };
    if (key == "keep") {
        FULMAR_TRY(keep, config::parse_duration(value));
        topic.keep = keep;
        const std::string doubt = config::ambiguity_of_duration(value);
        if (!doubt.empty() || keep < seconds(1)) {
            return refuse(
                doubt.empty() ? "must be a second or more, with a unit such as 90min, 12h or 7d" : doubt);
        }
        return Done{};
    }
    FULMAR_TRY(bytes, config::parse_size(value));
    topic.keep_bytes = bytes;
    return bytes >= 1 << 20 ? Status(Done{}) : refuse("must be 1m or more, with a unit such as 500m or 200g");
}

/// Takes `NAME.KEY=VALUE`, or a name alone.
Status set_topic(std::vector<TopicSettings>& topics, std::string_view entry) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string_view::npos) {
        (void)topic_named(topics, entry);
        return Done{};
    }
    const std::size_t dot = entry.rfind('.', equals);
    if (dot == std::string_view::npos) {
        return fail(ErrorCode::kGeneric, "each topic needs a table of its own, such as [topics.quotes]");
    }
    const std::string_view key = entry.substr(dot + 1, equals - dot - 1);
    const std::string_view value = entry.substr(equals + 1);
    TopicSettings& topic = topic_named(topics, entry.substr(0, dot));
    if (key == "channel") {
        topic.channel = value;
    } else if (key == "stream") {
        topic.stream_id = config::parse_int32(value);
        return topic.stream_id ? Status(Done{})
                               : fail(ErrorCode::kGeneric, "must be a stream id, such as 1001");
    } else if (key == "remote") {
        FULMAR_TRY(is_remote, config::Switch{}.parse(value));
        topic.is_remote = is_remote;
    } else if (key == "keep" || key == "keep-bytes") {
        return set_limit(topic, key, value);
    } else {
        const std::string similar = config::suggestion(key, kTopicKeys);
        return fail(ErrorCode::kGeneric,
            "a topic has no key " + config::in_quotes(key) +
                (similar.empty() ? ": it has channel, stream, remote, keep and keep-bytes" : similar));
    }
    return Done{};
}

std::string show_topics(const std::vector<TopicSettings>& topics) {
    std::string text;
    for (const TopicSettings& topic : topics) {
        const auto add = [&](std::string_view key, const std::string& value) {
            text += (text.empty() ? "" : ", ") + topic.name + "." + std::string(key) + "=" + value;
        };
        add("channel", topic.channel);
        topic.stream_id ? add("stream", std::to_string(*topic.stream_id)) : void();
        topic.is_remote ? add("remote", "true") : void();
        topic.keep ? add("keep", config::format_long_duration(*topic.keep)) : void();
        topic.keep_bytes ? add("keep-bytes", config::format_size(*topic.keep_bytes)) : void();
    }
    return text;
}

}  // namespace

void add_topics(config::SettingTable& table, drivers::ArchiveOptions& options) {
    std::vector<TopicSettings>& topics = options.server.topics;
    table
        .add_custom(
            {"topics"}, [&topics](std::string_view entry) { return set_topic(topics, entry); },
            [&topics] { return show_topics(topics); },
            "Streams that are recorded under a name: NAME.KEY=VALUE, or tables [topics.NAME] in a file, with the keys "
            "channel, stream, remote, keep and keep-bytes")
        .becomes_list([&topics] { topics.clear(); }, config::SettingRow::Kind::kMap)
        .defaults_to("none")
        .has_tables = true;
    table.add_list(
        {"topic"}, options.plain_topics, "One more topic, on aeron:ipc and without a limit; may be repeated");
    table.add({"topic-writer-role"}, options.server.topic_writer_role,
        config::Maybe<config::Words<LinkRole>>{{kWriterRoles}, "unset"},
        "With encrypted links, the least role that may write to topics: reader, gateway, operator or member. "
        "Members always may. Unless it is set, gateways and operators may");
    table.add({"require-checksums"}, options.server.requires_checksums, config::Switch{},
        "A topic's readers get a gap where a .crc file is lost. Otherwise they get those messages unchecked");
}

}  // namespace fulmar::archived
