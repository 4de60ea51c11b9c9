/// Registers C++ functions as the native methods of fulmar.Native. A method's signature comes from the
/// function's types, so the JVM refuses a method that Java declares differently.
/// threads: the one that loads the library.
#pragma once

#include <jni.h>
#include <new>
#include <string>

namespace fulmar::java {

template <class T>
inline constexpr const char* kTypeCode = nullptr;
template <>
inline constexpr const char* kTypeCode<void> = "V";
template <>
inline constexpr const char* kTypeCode<jboolean> = "Z";
template <>
inline constexpr const char* kTypeCode<jint> = "I";
template <>
inline constexpr const char* kTypeCode<jlong> = "J";
template <>
inline constexpr const char* kTypeCode<jbyteArray> = "[B";
template <>
inline constexpr const char* kTypeCode<jlongArray> = "[J";
template <>
inline constexpr const char* kTypeCode<jobject> = "Ljava/lang/Object;";

/// No exception may unwind into the JVM, and only an allocation throws one here.
template <auto Function, class Result, class... Parameters>
Result guarded(JNIEnv* env, jclass native, Parameters... parameters) {
    try {
        return Function(env, native, parameters...);
    } catch (const std::bad_alloc&) {
        if (jclass error = env->FindClass("java/lang/OutOfMemoryError")) {
            env->ThrowNew(error, "the process has run out of native memory");
        }
        return Result();
    }
}

template <auto Function, class Result, class... Parameters>
bool bind(JNIEnv* env, jclass native, std::string name, Result (*)(JNIEnv*, jclass, Parameters...)) {
    std::string signature = (std::string("(") + ... + kTypeCode<Parameters>)+")" + kTypeCode<Result>;
    const JNINativeMethod method{
        name.data(), signature.data(), reinterpret_cast<void*>(guarded<Function, Result, Parameters...>)};
    return env->RegisterNatives(native, &method, 1) == JNI_OK;
}

struct Binder {
    template <auto Function>
    [[nodiscard]] bool add(const char* name) const {
        return bind<Function>(env, native, name, Function);
    }

    JNIEnv* env;
    jclass native;
};

/// Each registers the methods of one source file. It returns false with an exception pending.
[[nodiscard]] bool bind_records(const Binder& binder);
[[nodiscard]] bool bind_gateways(const Binder& binder);
[[nodiscard]] bool bind_streams(const Binder& binder);
[[nodiscard]] bool bind_callbacks(const Binder& binder);
[[nodiscard]] bool bind_turns(const Binder& binder);
[[nodiscard]] bool bind_replicas(const Binder& binder);

}  // namespace fulmar::java
