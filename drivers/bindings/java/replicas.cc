// The native methods that run an application as a replica or in a bench.
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "drivers/bindings/java/binder.h"
#include "drivers/bindings/java/glue.h"

namespace fulmar::java {
namespace {

jlong replica_open(JNIEnv* env, jclass native, jlong factory, jbyteArray arguments) {
    const std::string text = text_of(env, arguments);
    const std::vector<const char*> argv = words_in(text);
    fulmar_replica* replica = nullptr;
    check(env, native,
        fulmar_replica_open(factory_at(factory), static_cast<int>(argv.size() - 1), argv.data(), &replica));
    return address_of(replica);
}

jint replica_step(JNIEnv* env, jclass native, jlong replica) {
    int exit_status = 1;
    const fulmar_status status = fulmar_replica_poll(at<fulmar_replica>(replica), &exit_status);
    if (status == FULMAR_ENDED || !check(env, native, status)) {
        return exit_status;
    }
    fulmar_replica_wait(at<fulmar_replica>(replica), FULMAR_FOREVER);
    return -1;
}

void replica_stop(JNIEnv*, jclass, jlong replica) {
    fulmar_replica_stop(at<fulmar_replica>(replica));
}

void replica_close(JNIEnv*, jclass, jlong replica) {
    fulmar_replica_close(at<fulmar_replica>(replica));
}

jboolean is_snapshot_check(JNIEnv*, jclass) {
    return fulmar_is_snapshot_check() != 0 ? JNI_TRUE : JNI_FALSE;
}

jbyteArray bench_run(JNIEnv* env, jclass native, jlong factory, jlong upgrade, jboolean stays_upgraded,
    jint replicas, jlong seed, jbyteArray joined, jlongArray lengths, jobject watcher, jlongArray figures) {
    const std::string bytes = text_of(env, joined);
    std::vector<jlong> sizes(static_cast<std::size_t>(env->GetArrayLength(lengths)));
    env->GetLongArrayRegion(lengths, 0, static_cast<jsize>(sizes.size()), sizes.data());
    std::vector<fulmar_bytes> inputs;
    inputs.reserve(sizes.size());
    for (const char* next = bytes.data(); const jlong size : sizes) {
        inputs.push_back({next, static_cast<std::size_t>(size)});
        next += size;
    }
    const fulmar_bench bench{.size = sizeof bench,
        .factory = factory_at(factory),
        .inputs = inputs.data(),
        .input_count = inputs.size(),
        .seed = static_cast<std::uint64_t>(seed),
        .upgrade = upgrade != 0 ? factory_at(upgrade) : nullptr,
        .stays_upgraded = stays_upgraded,
        .replicas = static_cast<std::uint32_t>(replicas),
        .watch = watcher != nullptr ? call_watcher : nullptr,
        .context = watcher};
    const fulmar_bench_outcome* result = nullptr;
    if (!check(env, native, fulmar_bench_run(&bench, &result))) {
        return nullptr;
    }
    const std::array<std::uint64_t, 6> words{result->order_digest, result->state_digest, result->outputs,
        result->crashes, result->snapshots, result->switches};
    env->SetLongArrayRegion(figures, 0, words.size(), reinterpret_cast<const jlong*>(words.data()));
    return result->difference != nullptr ? array_of(env, result->difference) : nullptr;
}

}  // namespace

bool bind_replicas(const Binder& binder) {
    return binder.add<replica_open>("replicaOpen") && binder.add<replica_step>("replicaStep") &&
           binder.add<replica_stop>("replicaStop") && binder.add<replica_close>("replicaClose") &&
           binder.add<is_snapshot_check>("isSnapshotCheck") && binder.add<bench_run>("benchRun");
}

}  // namespace fulmar::java
