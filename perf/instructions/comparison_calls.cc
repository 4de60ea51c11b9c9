// A replica of the example exchange compares its state, in each of the three ways (comparison.py).
// usage: comparison_calls OPEN_ORDERS. It prints the number of hashes that it has compared.
#include <cstdio>
#include <string>

#include "apps/examples/exchange/engine_v2.h"
#include "base/assert.h"
#include "sequencer/application/application_host.h"
#include "sequencer/order/batch.h"
#include "sequencer/order/encoded.h"
#include "sequencer/order/keeping_schema.h"

namespace fulmar::instructions {
namespace {

using namespace sequencer;
using Entry = std::vector<std::byte>;

constexpr SourceId kEngine = 1;
constexpr SourceId kGateway = 2;
constexpr std::uint64_t kInterval = 1 << 17;

class Scene {
  public:
    Scene() {
        replica_.rules().set_application(1);
        replica_.states().compare_by_time([] { return Instant{}; });
        open("engine", SourceKind::kGroup);
        open("gateway", SourceKind::kGateway);
        host_.on_live();
    }

    /// The order stays open, and has a timer.
    void buy(std::uint32_t account) {
        const Entry order = encoded<exchange::NewOrder>(0, [&](sbe::Encoder<exchange::NewOrder>& to) {
            to.set<"price">(1 + account % 100).set<"quantity">(1).set<"account">(account);
            to.set<"side">(exchange::Side::kBuy).set<"lifetimeMs">(1'000'000);
        });
        BatchBuilder builder(1408);
        FULMAR_ASSERT(builder.add(order, kEverybody, 0), "an order fits into a batch");
        Entry batch = event<Batch>(0, [&](sbe::Encoder<Batch>& to) {
            to.set<"sequence">(++sent_).set<"source">(kGateway).set<"count">(1).set<"epoch">(1U);
        });
        batch.insert(batch.end(), builder.messages().begin(), builder.messages().end());
        apply(batch);
        FULMAR_ASSERT(replica_.deadline() != 0, "the engine accepts the orders");
    }
    [[nodiscard]] Entry tick(Duration after = {}) {
        time_ns_ += after.ns;
        return event<Tick>(0, [](auto&) {});
    }
    [[nodiscard]] static Entry kept() {
        return encoded<SnapshotKept>(0, [](sbe::Encoder<SnapshotKept>& to) {
            put_snapshot(to, {.application = 1, .version = exchange::EngineV2::kVersion});
        });
    }
    /// The log's entry for the hash that the replica tells.
    [[nodiscard]] Entry told() {
        const StateAt& state = replica_.states().compared_state();
        return event<RunningStateHash>(0, [&](sbe::Encoder<RunningStateHash>& to) {
            to.set<"source">(kEngine).set<"version">(state.version);
            to.set<"runningIndex">(state.index).set<"runningHash">(state.hash);
        });
    }
    void apply(const Entry& entry) {
        FULMAR_ASSERT(host_.apply(entry, host_.position() + 1), "the entry follows the last one");
    }
    [[nodiscard]] std::uint64_t full_hash() const { return engine_.state_hash(); }
    [[nodiscard]] std::uint64_t index() const { return host_.index(); }
    [[nodiscard]] std::uint64_t equal_at() const { return replica_.agreement().equal_at(); }

  private:
    template <class M, class Fill>
    [[nodiscard]] Entry event(std::size_t variable_length, Fill&& fill) {
        return encoded<M>(variable_length, [&](sbe::Encoder<M>& to) {
            to.template set<"index">(host_.index() + 1).template set<"time">(++time_ns_);
            fill(to);
        });
    }
    void open(std::string_view name, SourceKind kind) {
        apply(event<Opened>(name.size(),
            [&](sbe::Encoder<Opened>& to) { to.set<"openId">(1).set<"kind">(kind).data<"name">(name); }));
    }

    exchange::EngineV2 engine_{exchange::EngineV2::kVersion};
    ApplicationHost host_{{.compare_interval = kInterval}};
    Replica& replica_ = host_.add("engine", exchange::EngineV2::kVersion, engine_);
    std::int64_t time_ns_ = 0;
    std::uint64_t sent_ = 0;
};

/// Applies the entry that makes a hash due, and then that hash. Returns 1 if the replica has compared it.
int compare(Scene& scene, const Entry& cause) {
    scene.apply(cause);
    const std::uint64_t index = scene.index();
    scene.apply(scene.told());
    return scene.equal_at() == index ? 1 : 0;
}

}  // namespace

[[gnu::noinline]] int measured_index(Scene& scene) {
    return compare(scene, scene.tick());
}
[[gnu::noinline]] std::uint64_t measured_full(const Scene& scene) {
    return scene.full_hash();
}
[[gnu::noinline]] int measured_time(Scene& scene) {
    return compare(scene, scene.tick(TimedStates::kPeriod));
}
[[gnu::noinline]] int measured_snapshot(Scene& scene) {
    return compare(scene, Scene::kept());
}

}  // namespace fulmar::instructions

int main(int argc, char** argv) {
    using namespace fulmar::instructions;
    Scene scene;
    const auto orders = static_cast<std::uint32_t>(argc > 1 ? std::stoul(argv[1]) : 0);
    for (std::uint32_t account = 0; account < orders; ++account) {
        scene.buy(account);
    }
    for (std::uint64_t period = 1; period < TimedStates::kPeriodsBeforeReporting; ++period) {
        scene.apply(scene.tick(TimedStates::kPeriod));
    }
    while (scene.index() + 1 < kInterval) {
        scene.apply(scene.tick());
    }
    int compared = measured_index(scene);
    scene.buy(0);
    compared += measured_time(scene);
    scene.buy(0);
    compared += measured_snapshot(scene);
    std::printf("%d\n", measured_full(scene) != 0 ? compared : 0);
}
