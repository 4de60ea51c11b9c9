#include "drivers/driver_runtime/driver_settings.h"

#include <algorithm>
#include <string>

#include "config/settings_loader.h"
#include "config/text.h"
#include "tests/unit/settings/every_row.h"

using namespace fulmar;
using drivers::DriverSettings;

namespace {

struct Driver {
    DriverSettings settings;
    config::SettingTable table = drivers::driver_setting_table(settings);
    config::SettingsLoader loader{table};

    /// `name=value`, loaded and checked.
    [[nodiscard]] Status tell(std::initializer_list<const char*> defines) {
        for (const char* define : defines) {
            FULMAR_TRY_VOID(loader.apply_define(define));
        }
        FULMAR_TRY_VOID(loader.finish());
        return drivers::check(settings);
    }
};

}  // namespace

TEST_CASE("driver settings: each changes what the driver is started from") {
    test::check_every_row(DriverSettings(), drivers::driver_setting_table);
}

TEST_CASE("driver settings: each has a text, and a name in the environment that follows from the property") {
    DriverSettings settings;
    const config::SettingTable table = drivers::driver_setting_table(settings);
    for (const config::SettingRow& row : table.rows()) {
        CAPTURE(std::string(row.names.name));
        CHECK_FALSE(row.doc.empty());
        if (!row.names.property.empty()) {
            std::string variable = config::to_upper(row.names.property);
            std::replace(variable.begin(), variable.end(), '.', '_');
            CHECK(table.find_property(variable) == &row);
        }
    }
}

TEST_CASE("driver settings: what is shown reads back to itself") {
    DriverSettings settings;
    const config::SettingTable table = drivers::driver_setting_table(settings);
    for (const config::SettingRow& row : table.rows()) {
        CAPTURE(std::string(row.names.name));
        const std::string shown = row.show();
        if (row.takes_many()) {
            row.clear();
        }
        if ((row.takes_many() || row.names.name == "secure-dir") && shown.empty()) {
            continue;
        }
        REQUIRE(row.set(shown).has_value());
        CHECK(row.show() == shown);
    }
    CHECK(settings == DriverSettings());
}

TEST_CASE("driver settings: the defaults are Aeron's except where we say otherwise") {
    const DriverSettings s;
    CHECK(s.term_length == 16 * 1024 * 1024);
    CHECK(s.ipc_term_length == 64 * 1024 * 1024);
    CHECK(s.mtu == 1408);
    CHECK(s.so_rcvbuf == 128 * 1024);
    CHECK(s.client_liveness_timeout == seconds(10));
    CHECK(s.publication_unblock_timeout == seconds(15));
    CHECK(s.status_message_timeout == milliseconds(200));
    CHECK(s.cnc_lengths.to_driver == 1024 * 1024 + 768);
    CHECK(s.cnc_lengths.to_clients == 1024 * 1024 + 128);
    CHECK(s.driver_timeout == seconds(10));
    CHECK(s.resource_free_limit == 1);
    CHECK(s.send_to_status_poll_ratio == 6);
    CHECK(s.tether);
    CHECK_FALSE(s.allow_terminate);
    // Ours.
    CHECK(s.retransmit_linger == microseconds(500));
    CHECK(s.retransmits_max == 64);
    CHECK(s.packets_per_send == 0);
    CHECK(s.threading_mode == config::ThreadingMode::kAuto);
}

TEST_CASE("driver settings: Aeron's names choose a fixed window") {
    for (const char* told : {"AERON_CONGESTIONCONTROL_SUPPLIER=static",
             "aeron.CongestionControl.supplier=aeron_static_window_congestion_control_strategy_supplier"}) {
        Driver driver;
        REQUIRE(driver.tell({told}).has_value());
        CHECK(driver.settings.congestion_control == config::CongestionControlKind::kStatic);
    }
}

TEST_CASE(
    "driver settings: a socket-tos with ECN bits gets a warning with the value that was probably meant") {
    Driver doubtful;
    REQUIRE(doubtful.tell({"socket-tos=46"}).has_value());
    REQUIRE(doubtful.loader.warnings().size() == 1);
    CHECK(doubtful.loader.warnings()[0].ends_with("for DSCP 46 write 184"));
    Driver fine;
    REQUIRE(fine.tell({"socket-tos=184"}).has_value());
    CHECK(fine.loader.warnings().empty());
}

TEST_CASE("driver settings: what had no effect has one") {
    Driver driver;
    REQUIRE(driver
                .tell({"tether-subscriptions=false", "max-resend=3",
                    "aeron.driver.reresolution.check.interval=2s", "conductor-cycle-threshold=10800s",
                    "untethered-linger-timeout=5s"})
                .has_value());
    const agent::DriverOptions& agents = driver.settings;
    CHECK_FALSE(agents.tether);
    CHECK(agents.retransmits_max == 3);
    CHECK(agents.reresolution_check_interval == seconds(2));
    CHECK(agents.conductor_cycle_threshold == seconds(3 * 3600));
    CHECK(agents.untethered_linger_timeout == seconds(5));
}

TEST_CASE(
    "driver settings: the threshold of look-ups has one name in Aeron's C driver and another in Java's") {
    for (const char* told :
        {"AERON_DRIVER_NAME_RESOLVER_THRESHOLD=250ms", "aeron.name.resolver.threshold=250ms"}) {
        Driver driver;
        REQUIRE(driver.tell({told}).has_value());
        CHECK(driver.settings.name_resolver_threshold == milliseconds(250));
    }
}

TEST_CASE("driver settings: words are taken as Aeron's launchers write them") {
    Driver driver;
    REQUIRE(driver
                .tell({"AERON_THREADING_MODE=SHARED_NETWORK", "aeron.conductor.idle.strategy=sleep-ns",
                    "AERON_TERM_BUFFER_SPARSE_FILE=1", "AERON_IMAGE_LIVENESS_TIMEOUT=20000000000",
                    "aeron.driver.termination.validator=allow"})
                .has_value());
    CHECK(driver.settings.threading_mode == config::ThreadingMode::kSharedNetwork);
    CHECK(driver.settings.conductor_idle == config::IdleStrategy::kSleep);
    CHECK(driver.settings.sparse_terms);
    CHECK(driver.settings.image_liveness_timeout == seconds(20));
    CHECK(driver.settings.allow_terminate);
}

TEST_CASE("driver settings: those that contradict each other are refused") {
    struct Row {
        const char* define;
        const char* says;
    };
    for (const Row& row : {Row{"publication-term-window-length=16m", "half a term"},
             Row{"publication-term-window-length=1024", "from the MTU"},
             Row{"ipc-publication-term-window-length=64m", "half a term"},
             Row{"initial-window-length=1k", "at least mtu-length"},
             Row{"so-sndbuf=1k", "at least mtu-length"},
             Row{"publication-unblock-timeout=10s", "longer than client-liveness-timeout=10s"},
             Row{"reserved-session-id-low=1001", "must not exceed"}}) {
        CAPTURE(std::string(row.define));
        Driver driver;
        const Status status = driver.tell({row.define});
        REQUIRE_FALSE(status.has_value());
        CHECK(status.error().message.find(row.says) != std::string::npos);
        const std::string name(row.define, std::string_view(row.define).find('='));
        CHECK(status.error().message.starts_with(name + "='"));
    }
    Driver large;
    CHECK_FALSE(large
                    .tell({"counters-buffer-length=256m", "conductor-buffer-length=268436224",
                        "clients-buffer-length=268435584", "error-buffer-length=256m"})
                    .has_value());
}

TEST_CASE("driver settings: what follows from others is filled in") {
    Driver driver;
    REQUIRE(
        driver
            .tell({"nak-unicast-delay=2us", "nak-unicast-retry-delay-ratio=50", "counters-buffer-length=1m"})
            .has_value());
    drivers::complete(driver.settings);
    CHECK(driver.settings.nak_retry == microseconds(100));
    CHECK(driver.settings.cnc_lengths.counter_metadata == 4 * 1024 * 1024);
    CHECK(driver.settings.pid != 0);
    CHECK(driver.settings.notes.empty());
}
