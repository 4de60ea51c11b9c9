// A cluster's service for tests of failures and of time. It answers each command with the cluster's time.
// A query throws, and a snapshot has a record that is too long while the file of its settings exists.
// It has none while a file with that name and `.empty` exists. With the settings `throw` it does not start.
#include <cstdint>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "fulmar/cluster_service.h"

using namespace fulmar;

namespace {

class FaultyService final : public ClusterService {
  public:
    explicit FaultyService(std::string trigger) : trigger_(std::move(trigger)) {}

    void on_message(const ClusterMessage& /*message*/, ClusterServiceContext& context) override {
        const std::int64_t time_ns = context.time_ns();
        context.reply(std::as_bytes(std::span(&time_ns, 1)));
    }
    void query(std::span<const std::byte> /*question*/, QueryAnswer& /*answer*/) const override {
        throw std::invalid_argument("this is no number");
    }
    bool take_snapshot(SnapshotWriter& writer, std::size_t /*bytes_wanted*/) override {
        if (::access((trigger_ + ".empty").c_str(), F_OK) == 0) {
            return true;
        }
        writer.write(std::vector<std::byte>(::access(trigger_.c_str(), F_OK) == 0 ? 1'100'000 : 1));
        return true;
    }
    Status load_snapshot(std::span<const std::byte> /*record*/) override { return Done{}; }

  private:
    const std::string trigger_;
};

}  // namespace

extern "C" ClusterService* fulmar_cluster_service(
    const char* settings, char* /*error*/, std::size_t /*length*/) {
    if (std::string(settings) == "throw") {
        throw std::runtime_error("no licence");
    }
    return new FaultyService(settings);
}
