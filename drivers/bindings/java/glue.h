/// The shared declarations of the JNI library, which connects the Java classes to fulmar/c.h.
/// Java passes text as UTF-8 in a byte[], and messages by the address of a private direct buffer.
/// threads: any thread that is attached to the JVM.
#pragma once

#include <cstddef>
#include <jni.h>
#include <string>
#include <string_view>
#include <vector>

#include "fulmar/c.h"

namespace fulmar::java {

// ---- glue.cc

template <class T>
T* at(jlong address) {
    return reinterpret_cast<T*>(address);  // NOLINT(performance-no-int-to-ptr): Java has no pointers.
}

inline jlong address_of(const void* pointer) {
    return reinterpret_cast<jlong>(pointer);
}

[[nodiscard]] std::string text_of(JNIEnv* env, jbyteArray array);
/// Returns null with an OutOfMemoryError pending if the heap is full.
[[nodiscard]] jbyteArray array_of(JNIEnv* env, std::string_view text);
/// Each word in the text ends with a zero. The result ends with a null pointer.
[[nodiscard]] std::vector<const char*> words_in(const std::string& text);
/// Returns true for FULMAR_OK. Otherwise an exception is pending.
bool check(JNIEnv* env, jclass native, fulmar_status status);

// ---- records.cc

/// The number of bytes that Java needs for a copy of this message.
[[nodiscard]] std::size_t record_size(const fulmar_message& message);

// ---- callbacks.cc

/// Looks up the class Host in this package, and its methods. Returns false with an exception pending.
[[nodiscard]] bool find_host(JavaVM* vm, JNIEnv* env, const std::string& package);
/// `handle` is a result of Native.factoryOpen().
[[nodiscard]] const fulmar_factory* factory_at(jlong handle);
/// Passes a message of a bench to the Host that `watcher` refers to.
fulmar_status call_watcher(void* watcher, const fulmar_message* message);

}  // namespace fulmar::java
