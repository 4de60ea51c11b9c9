#include "cluster_services/key_value.h"

#include <array>
#include <charconv>

#include "base/parse.h"

namespace fulmar::cluster_services {

using kv::Operation;
using kv::Reply;
using kv::Request;

namespace {

static_assert(
    sbe::encoded_length<kv::RequestMessage> + kv::kKeyMax + kv::kValueMax <= SnapshotWriter::kRecordMax);

bool is_sound(const std::optional<Request>& request) {
    return request && request->key.size() <= kv::kKeyMax && request->value.size() <= kv::kValueMax;
}

}  // namespace

void KeyValue::on_message(const ClusterMessage& message, ClusterServiceContext& context) {
    const auto request = kv::decode_request(message.bytes);
    context.reply(kv::encode(is_sound(request) ? apply(*request) : Reply{kv::Status::kInvalid}, buffer_));
}

void KeyValue::query(std::span<const std::byte> question, QueryAnswer& answer) const {
    const auto request = kv::decode_request(question);
    const bool is_read = request && request->operation == Operation::kGet;
    answer.write(kv::encode(is_read ? get(request->key) : Reply{kv::Status::kInvalid}, buffer_));
}

Reply KeyValue::apply(const Request& request) {
    switch (request.operation) {
        case Operation::kGet: return get(request.key);
        case Operation::kPut: return put(request.key, request.value);
        case Operation::kCompareAndSet: return compare_and_set(request);
        case Operation::kAdd: return add(request.key, request.amount);
        case Operation::kDelete: return remove(request.key);
    }
    return {kv::Status::kInvalid};
}

Reply KeyValue::get(std::string_view key) const {
    const auto found = values_.find(key);
    return found == values_.end() ? Reply{kv::Status::kMissing} : Reply{kv::Status::kOk, found->second};
}

Reply KeyValue::put(std::string_view key, std::string_view value) {
    const auto at = values_.lower_bound(key);
    if (at != values_.end() && at->first == key) {
        at->second.assign(value);
    } else {
        values_.emplace_hint(at, key, value);
    }
    return {kv::Status::kOk};
}

Reply KeyValue::compare_and_set(const Request& request) {
    const Reply now = get(request.key);
    const bool has_value = now.status == kv::Status::kOk;
    if (has_value != request.expected.has_value() || (has_value && now.value != *request.expected)) {
        return has_value ? Reply{kv::Status::kMismatch, now.value} : now;
    }
    return put(request.key, request.value);
}

Reply KeyValue::add(std::string_view key, std::int64_t amount) {
    const Reply now = get(key);
    const auto number = now.status == kv::Status::kMissing ? std::optional<std::int64_t>(0)
                                                           : base::parse<std::int64_t>(now.value);
    std::int64_t sum = 0;
    if (!number || __builtin_add_overflow(*number, amount, &sum)) {
        return {kv::Status::kNoNumber, now.value};
    }
    std::array<char, 24> text;
    const char* end = std::to_chars(text.data(), text.data() + text.size(), sum).ptr;
    (void)put(key, {text.data(), static_cast<std::size_t>(end - text.data())});
    return get(key);
}

Reply KeyValue::remove(std::string_view key) {
    const auto found = values_.find(key);
    if (found == values_.end()) {
        return {kv::Status::kMissing};
    }
    values_.erase(found);
    return {kv::Status::kOk};
}

bool KeyValue::take_snapshot(SnapshotWriter& writer, std::size_t bytes_wanted) {
    auto at = unsaved_.value_or(values_.begin());
    for (std::size_t written = 0; at != values_.end() && (written == 0 || written < bytes_wanted); ++at) {
        const auto record =
            kv::encode({.operation = Operation::kPut, .key = at->first, .value = at->second}, buffer_);
        writer.write(record);
        written += record.size();
    }
    const bool is_whole = at == values_.end();
    unsaved_ = is_whole ? std::nullopt : std::optional(at);
    return is_whole;
}

Status KeyValue::load_snapshot(std::span<const std::byte> record) {
    const auto request = kv::decode_request(record);
    if (!is_sound(request) || request->operation != Operation::kPut ||
        (!values_.empty() && request->key <= values_.rbegin()->first)) {
        return fail(ErrorCode::kGeneric, "it is not the next key with its value");
    }
    values_.emplace_hint(values_.end(), request->key, request->value);
    return Done{};
}

}  // namespace fulmar::cluster_services
