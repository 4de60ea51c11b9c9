#include "metrics/exposition.h"

#include <string>

#include <doctest/doctest.h>

#include "cluster_member/member_counters.h"
#include "layout/counter_keys.h"
#include "layout/port_counters.h"
#include "looks.h"
#include "sequencer/leader/status/counters.h"

namespace fulmar::metrics::test {
namespace {

namespace types = layout::counter_type;

std::string text_of(const std::vector<observe::CounterView>& counters) {
    Exposition exposition;
    for (const observe::CounterView& counter : counters) {
        exposition.add(counter);
    }
    return exposition.text();
}

std::string text_of_look(const Look& look) {
    Exposition exposition;
    exposition.add(look);
    return exposition.text();
}

}  // namespace

TEST_CASE("exposition: counters of one kind stand together, told apart by their labels") {
    const auto one = layout::stream_counter_key(7, -3, 1001, "aeron:ipc");
    const auto other = layout::stream_counter_key(8, -4, 1002, "aeron:udp?endpoint=a:1");
    const auto errors = layout::system_counter_key(15);
    CHECK(text_of({{.id = 50, .type_id = types::kSenderPosition, .value = 4096, .key = one.span()},
              {.id = 15, .type_id = types::kSystem, .value = 2, .key = errors.span(), .label = "Errors"},
              {.id = 51, .type_id = types::kSenderPosition, .value = 64, .key = other.span()}}) ==
          "# HELP fulmar_errors_total Errors in the driver's log, which `fulmar errors` shows.\n"
          "# TYPE fulmar_errors_total counter\n"
          "fulmar_errors_total 2\n"
          "# HELP fulmar_sender_position_bytes Position up to which a stream was sent.\n"
          "# TYPE fulmar_sender_position_bytes gauge\n"
          "fulmar_sender_position_bytes{channel=\"aeron:ipc\",stream=\"1001\",session=\"-3\","
          "registration=\"7\"} 4096\n"
          "fulmar_sender_position_bytes{channel=\"aeron:udp?endpoint=a:1\",stream=\"1002\",session=\"-4\","
          "registration=\"8\"} 64\n");
}

TEST_CASE("exposition: times are seconds, and a port is told by its name") {
    const auto cycle = layout::system_counter_key(28);
    CHECK(text_of({{.type_id = types::kSystem, .value = 1'500'000, .key = cycle.span()}})
              .ends_with("fulmar_agent_longest_cycle_seconds{agent=\"sender\"} 0.0015\n"));
    CHECK(text_of({{.type_id = types::kPortLink, .value = 1, .label = "port memif:server:/a b.sock link"}})
              .ends_with("fulmar_port_link{port=\"memif:server:/a b.sock\"} 1\n"));
}

TEST_CASE("exposition: what clients wrote stays text") {
    const std::string label = "a\"} 1\nfulmar_up 0\\ \xff\xc3\xa9\xed\xa0\x80";
    CHECK(text_of({{.id = 9, .type_id = 12'345, .value = -1, .label = label}})
              .ends_with("fulmar_other{type=\"12345\",id=\"9\","
                         "label=\"a\\\"} 1\\nfulmar_up 0\\\\ ?\xc3\xa9???\"} -1\n"));
}

TEST_CASE("exposition: two counters never make one sample") {
    const std::string text =
        text_of({{.id = 1, .type_id = types::kPortLink, .value = 1, .label = "port a link"},
            {.id = 2, .type_id = types::kPortLink, .value = 0, .label = "port a link"}});
    CHECK(text.find("fulmar_port_link{port=\"a\"} 1\n") != std::string::npos);
    CHECK(text.find("fulmar_port_link{port=\"a\",counter=\"2\"} 0\n") != std::string::npos);
}

TEST_CASE("exposition: a state has a sample for each word, and what a member does not know has none") {
    using namespace cluster::counter_type;
    Looks<Calling<text_of_look>> looks;
    const std::string text =
        looks.next({{sequencer::counter_type::kGatewayState, 1, "", key_with_name("desk")},
            {sequencer::counter_type::kInputs, -1},
            {sequencer::counter_type::kReplicasLive, -1, "", key_with_name("engine")}});
    CHECK(text.ends_with(R"(fulmar_sequencer_gateway_state{cluster="0",member="1",name="desk",state="open"} 0
fulmar_sequencer_gateway_state{cluster="0",member="1",name="desk",state="gone"} 1
fulmar_sequencer_gateway_state{cluster="0",member="1",name="desk",state="halted"} 0
fulmar_sequencer_gateway_state{cluster="0",member="1",name="desk",state="no_feed"} 0
)"));
    CHECK(text.find("fulmar_sequencer_inputs") == std::string::npos);
    CHECK(text.find("fulmar_sequencer_replicas_live") == std::string::npos);
}

TEST_CASE("exposition: the buckets of a histogram are cumulative, in whatever order their counters lie") {
    using namespace cluster::counter_type;
    const std::string text = Looks<Calling<text_of_look>>().next(
        {{kSyncTimeBucket, 1, "", {0, 1, -1, INT32_MAX}}, {kSyncTimeBucket, 3, "", {0, 1, 2'000'000, 0}},
            {kSyncTimeSum, 1'500'000'000, "", {0, 1}}, {kSyncTimeBucket, 4, "", {0, 1, 1'000'000, 0}}});
    CHECK(text.ends_with(R"(# TYPE fulmar_cluster_sync_seconds histogram
fulmar_cluster_sync_seconds_bucket{cluster="0",member="1",le="0.001"} 4
fulmar_cluster_sync_seconds_bucket{cluster="0",member="1",le="0.002"} 7
fulmar_cluster_sync_seconds_bucket{cluster="0",member="1",le="+Inf"} 8
fulmar_cluster_sync_seconds_sum{cluster="0",member="1"} 1.5
fulmar_cluster_sync_seconds_count{cluster="0",member="1"} 8
)"));
}

TEST_CASE("exposition: latency is a summary, without the quantiles of a part that has no recent samples") {
    const auto bank = key_with_name("bank");
    const auto handling = [](std::size_t figure) { return sequencer::latency_counter_type(2, figure); };
    const std::string text = Looks<Calling<text_of_look>>().next(
        {{handling(3), 2'000'000'000, "", bank}, {handling(4), 4'000'000'000, "", bank},
            {handling(5), 7, "", bank}, {sequencer::latency_counter_type(1, 0), 0, "", bank}});
    CHECK(text.ends_with(R"(# TYPE fulmar_sequencer_latency_seconds summary
fulmar_sequencer_latency_seconds{cluster="0",member="1",application="bank",part="handling",quantile="0.999"} 2
fulmar_sequencer_latency_seconds_sum{cluster="0",member="1",application="bank",part="handling"} 4
fulmar_sequencer_latency_seconds_count{cluster="0",member="1",application="bank",part="handling"} 7
)"));
}

TEST_CASE("exposition: what a silent client counts itself is left out") {
    const std::vector<MadeCounter> counters{
        {cluster::counter_type::kNodeRole, 2}, {types::kSubscriberPosition, 64, "", {0, 0, 5, 1001, 0}}};
    Looks<Calling<text_of_look>> looks;
    CHECK(looks.next(counters).find("fulmar_cluster_role{") != std::string::npos);
    looks.silence_ms = 4000;
    const std::string text = looks.next(counters);
    CHECK(text.find("fulmar_cluster_role{") == std::string::npos);
    CHECK(text.find(R"(fulmar_client_up{client="",name=""} 0)") != std::string::npos);
    CHECK(text.find("fulmar_subscriber_position_bytes{") != std::string::npos);
}

TEST_CASE("exposition: a key or a label that is cut short is read as far as it goes") {
    const auto whole = layout::stream_counter_key(7, -3, 1001, "aeron:ipc");
    for (std::size_t length = 0; length < whole.length; ++length) {
        for (const std::int32_t type : {types::kSystem, types::kSenderPosition, types::kSendChannelStatus,
                 types::kClientHeartbeat, 100, 201, 7220}) {
            const std::string text =
                text_of({{.type_id = type, .value = 0, .key = whole.span().first(length), .label = "x"}});
            CHECK(text.ends_with(" 0\n"));
        }
    }
}

}  // namespace fulmar::metrics::test
