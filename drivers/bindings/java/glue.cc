#include "drivers/bindings/java/glue.h"

#include <algorithm>
#include <dlfcn.h>

#include "drivers/bindings/java/binder.h"

namespace fulmar::java {
namespace {

jmethodID raise_method = nullptr;

jbyteArray release(JNIEnv* env, jclass) {
    return array_of(env, fulmar_version());
}

/// Returns the classes' package as JNI writes it, such as "fulmar/". A fat jar may have moved them, so
/// Libraries.java gives this library's file the name PACKAGE.so.
std::string own_package() {
    Dl_info own{};
    std::string name = ::dladdr(&raise_method, &own) != 0 ? own.dli_fname : "";
    name.erase(0, name.rfind('/') + 1);
    std::ranges::replace(name, '.', '/');
    return name.substr(0, name.rfind('/') + 1);
}

/// Returns false with an exception pending.
bool bind_all(JavaVM* vm) {
    void* attached = nullptr;
    vm->GetEnv(&attached, JNI_VERSION_10);
    auto* env = static_cast<JNIEnv*>(attached);
    const std::string package = own_package();
    jclass native = env->FindClass((package + "Native").c_str());
    if (native == nullptr || !find_host(vm, env, package)) {
        return false;
    }
    raise_method = env->GetStaticMethodID(native, "raise", "(I[B[B)V");
    const Binder binder{env, native};
    return raise_method != nullptr && binder.add<release>("release") && bind_records(binder) &&
           bind_gateways(binder) && bind_streams(binder) && bind_callbacks(binder) && bind_turns(binder) &&
           bind_replicas(binder);
}

}  // namespace

std::string text_of(JNIEnv* env, jbyteArray array) {
    const jsize length = env->GetArrayLength(array);
    std::string text(static_cast<std::size_t>(length), '\0');
    env->GetByteArrayRegion(array, 0, length, reinterpret_cast<jbyte*>(text.data()));
    return text;
}

jbyteArray array_of(JNIEnv* env, std::string_view text) {
    const auto length = static_cast<jsize>(text.size());
    jbyteArray array = env->NewByteArray(length);
    if (array != nullptr) {
        env->SetByteArrayRegion(array, 0, length, reinterpret_cast<const jbyte*>(text.data()));
    }
    return array;
}

std::vector<const char*> words_in(const std::string& text) {
    std::vector<const char*> words;
    for (std::size_t begin = 0; begin < text.size(); begin = text.find('\0', begin) + 1) {
        words.push_back(&text[begin]);
    }
    words.push_back(nullptr);
    return words;
}

bool check(JNIEnv* env, jclass native, fulmar_status status) {
    if (status == FULMAR_OK) {
        return true;
    }
    const fulmar_error* error = fulmar_last_error();
    if (jbyteArray text = array_of(env, error->text)) {
        if (jbyteArray reason = array_of(env, error->reason_name)) {
            env->CallStaticVoidMethod(native, raise_method, static_cast<jint>(status), text, reason);
        }
    }
    return false;
}

}  // namespace fulmar::java

// NOLINTNEXTLINE(readability-identifier-naming): the JVM looks for this name.
extern "C" JNIEXPORT jint JNI_OnLoad(JavaVM* vm, void*) {
    return fulmar::java::bind_all(vm) ? JNI_VERSION_10 : JNI_ERR;
}
