// Turns the C library's calls of an application into calls of fulmar.Host. `self` is a reference to a Host.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "drivers/bindings/java/binder.h"
#include "drivers/bindings/java/glue.h"

namespace fulmar::java {
namespace {

JavaVM* java_vm = nullptr;
jmethodID call_method = nullptr;
jmethodID host_constructor = nullptr;
std::string host_name;

/// Host.java has the same numbers.
enum Callback : jint {
    kOnMessage,
    kSave,
    kLoad,
    kStateHash,
    kOnTimer,
    kOnSource,
    kOnRefused,
    kOnSkipped,
    kOnLive,
    kOnVersion,
    kSaveOlder,
    kRunningHash,
    kHashInterval,
    kOldestVersion,
    kOverridden
};

JNIEnv* current_env() {
    void* env = nullptr;
    java_vm->GetEnv(&env, JNI_VERSION_10);
    return static_cast<JNIEnv*>(env);
}

/// Turns a pending exception into a status.
fulmar_status outcome(JNIEnv* env) {
    if (env->ExceptionCheck() == JNI_FALSE) {
        return FULMAR_OK;
    }
    jthrowable thrown = env->ExceptionOccurred();
    env->ExceptionClear();
    jint status = FULMAR_NO_MEMORY;
    jclass host = env->FindClass(host_name.c_str());
    if (host != nullptr) {
        status = env->CallStaticIntMethod(
            host, env->GetStaticMethodID(host, "report", "(Ljava/lang/Throwable;)I"), thrown);
    }
    if (env->ExceptionCheck() == JNI_TRUE) {
        env->ExceptionClear();
        fulmar_fail("java.lang.OutOfMemoryError: give the JVM more memory, as with -Xmx");
        status = FULMAR_NO_MEMORY;
    }
    // A bench or a replay makes all its callbacks within one native call.
    env->DeleteLocalRef(host);
    env->DeleteLocalRef(thrown);
    return static_cast<fulmar_status>(status);
}

struct Arguments {
    const void* handle = nullptr;  ///< a turn or a writer
    const fulmar_message* message = nullptr;
    std::uint64_t number = 0;
    std::size_t bytes_wanted = 0;
};

template <class Result = jlong>
fulmar_status call(void* self, Callback callback, const Arguments& given, Result* result = nullptr) {
    JNIEnv* env = current_env();
    const std::size_t size = given.message != nullptr ? record_size(*given.message) : given.bytes_wanted;
    const std::array<jvalue, 5> arguments{{{.i = callback}, {.j = address_of(given.handle)},
        {.j = address_of(given.message)}, {.j = static_cast<jlong>(given.number)},
        {.i = static_cast<jint>(std::min<std::size_t>(size, INT32_MAX))}}};
    const jlong value = env->CallLongMethodA(static_cast<jobject>(self), call_method, arguments.data());
    if (result != nullptr) {
        *result = static_cast<Result>(value);
    }
    return outcome(env);
}

template <Callback kCallback>
fulmar_status on_message(void* self, const fulmar_message* message, fulmar_turn* turn) {
    return call(self, kCallback, {turn, message});
}

template <Callback kCallback>
fulmar_status get_hash(void* self, std::uint64_t* hash) {
    return call(self, kCallback, {}, hash);
}

template <Callback kCallback, class Number>
fulmar_status on_number(void* self, Number number) {
    return call(self, kCallback, {.number = number});
}

fulmar_status on_timer(void* self, std::uint64_t timer, fulmar_turn* turn) {
    return call(self, kOnTimer, {turn, nullptr, timer});
}

fulmar_status on_source(void* self, std::uint16_t source, const char* name, std::size_t length,
    fulmar_source_event event, fulmar_turn* turn) {
    const fulmar_message message{
        .data = reinterpret_cast<const std::uint8_t*>(name), .length = length, .source = source};
    return call(self, kOnSource, {turn, &message, event});
}

fulmar_status save(void* self, fulmar_writer* writer, std::size_t bytes_wanted, int* is_complete) {
    return call(self, kSave, {writer, nullptr, 0, bytes_wanted}, is_complete);
}

fulmar_status save_older(
    void* self, std::uint32_t version, fulmar_writer* writer, std::size_t bytes_wanted, int* is_complete) {
    return call(self, kSaveOlder, {writer, nullptr, version, bytes_wanted}, is_complete);
}

fulmar_status load(void* self, const std::uint8_t* record, std::size_t length, std::uint32_t version) {
    const fulmar_message message{.data = record, .length = length};
    return call(self, kLoad, {nullptr, &message, version});
}

void destroy(void* self) {
    current_env()->DeleteGlobalRef(static_cast<jobject>(self));
}

/// A callback that the application does not override stays null, and gets the library's default.
fulmar_status fill_table(jobject host, fulmar_application& table) {
    std::uint32_t overridden = 0;
    fulmar_status status = call(host, kOverridden, {}, &overridden);
    const auto optional = [&](Callback callback, auto* function) {
        return (overridden >> callback & 1) != 0 ? function : nullptr;
    };
    table = {.size = sizeof table,
        .on_message = on_message<kOnMessage>,
        .take_snapshot = save,
        .load_snapshot = load,
        .state_hash = optional(kStateHash, &get_hash<kStateHash>),
        .destroy = destroy,
        .on_timer = optional(kOnTimer, &on_timer),
        .on_source = optional(kOnSource, &on_source),
        .on_refused = optional(kOnRefused, &on_message<kOnRefused>),
        .on_skipped = optional(kOnSkipped, &on_message<kOnSkipped>),
        .on_live = optional(kOnLive, &on_number<kOnLive, std::uint64_t>),
        .on_version = optional(kOnVersion, &on_number<kOnVersion, std::uint32_t>),
        .take_older_snapshot = optional(kSaveOlder, &save_older),
        .running_hash = optional(kRunningHash, &get_hash<kRunningHash>)};
    if (status == FULMAR_OK) {
        status = call(host, kHashInterval, {}, &table.hash_interval);
    }
    return status == FULMAR_OK ? call(host, kOldestVersion, {}, &table.oldest_version) : status;
}

struct Factory {
    std::string name;
    std::string build;
    std::string check_command;
    std::string check_environment;
    jobject maker = nullptr;
    std::vector<const char*> command_words = words_in(check_command);
    std::vector<const char*> environment_words = words_in(check_environment);
    fulmar_factory factory{};
    fulmar_application table{};
};

fulmar_status create(void* context, void** self, const fulmar_application** table) {
    JNIEnv* env = current_env();
    auto& factory = *static_cast<Factory*>(context);
    jclass type = env->FindClass(host_name.c_str());
    if (type == nullptr) {
        return outcome(env);
    }
    jobject host = env->NewObject(type, host_constructor, factory.maker);
    fulmar_status status = outcome(env);
    if (status == FULMAR_OK) {
        status = fill_table(host, factory.table);
    }
    if (status == FULMAR_OK) {
        *self = env->NewGlobalRef(host);
        *table = &factory.table;
    }
    env->DeleteLocalRef(host);
    env->DeleteLocalRef(type);
    return status;
}

jlong factory_open(JNIEnv* env, jclass, jbyteArray name, jint version, jbyteArray build,
    jbyteArray check_command, jbyteArray check_environment, jobject maker) {
    auto* made = new Factory{text_of(env, name), text_of(env, build), text_of(env, check_command),
        text_of(env, check_environment), env->NewGlobalRef(maker)};
    made->factory = {sizeof(fulmar_factory), made->name.c_str(), static_cast<std::uint32_t>(version), create,
        made, made->build.c_str(), made->command_words.data(), made->environment_words.data()};
    return address_of(made);
}

void factory_close(JNIEnv* env, jclass, jlong factory) {
    env->DeleteGlobalRef(at<Factory>(factory)->maker);
    delete at<Factory>(factory);
}

jint fail(JNIEnv* env, jclass, jbyteArray text) {
    return fulmar_fail(text_of(env, text).c_str());
}

}  // namespace

bool find_host(JavaVM* vm, JNIEnv* env, const std::string& package) {
    java_vm = vm;
    host_name = package + "Host";
    jclass host = env->FindClass(host_name.c_str());
    call_method = host != nullptr ? env->GetMethodID(host, "call", "(IJJJI)J") : nullptr;
    const std::string by_factory = "(L" + package + "Application$Factory;)V";
    host_constructor =
        call_method != nullptr ? env->GetMethodID(host, "<init>", by_factory.c_str()) : nullptr;
    return host_constructor != nullptr;
}

const fulmar_factory* factory_at(jlong handle) {
    return &at<Factory>(handle)->factory;
}

fulmar_status call_watcher(void* watcher, const fulmar_message* message) {
    return call(watcher, kOnMessage, {nullptr, message});
}

bool bind_callbacks(const Binder& binder) {
    return binder.add<factory_open>("factoryOpen") && binder.add<factory_close>("factoryClose") &&
           binder.add<fail>("fail");
}

}  // namespace fulmar::java
