#include "tests/sim/site/run.h"

#include <algorithm>
#include <cstdio>

#include "apps/fulmar/site/certificates.h"
#include "base/assert.h"

namespace fulmar::site::model {
namespace {

/// Two runs of a seed must fail in the same words.
std::string without_ids(std::string text) {
    constexpr std::size_t kIdDigits = 8;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (std::min(text.find_first_not_of("0123456789abcdef", at), text.size()) - at >= kIdDigits) {
            text.replace(at, kIdDigits, "ID");
        }
    }
    return text;
}

}  // namespace

void Run::note(const std::string& event, const std::string& detail) {
    trace_.add(sim::TraceKind::kClient, sim::digest(std::as_bytes(std::span(event))));
    if (verbose_) {
        std::fprintf(stderr, "%5d %s %s\n", moment_, event.c_str(), detail.c_str());
    }
}

void Run::count(std::string_view name) {
    const auto found = std::ranges::find(sim::kSiteCountNames, name);
    FULMAR_ASSERT(found != sim::kSiteCountNames.end(), "each count has its name in kSiteCountNames");
    ++result_.counts.values.at(static_cast<std::size_t>(found - sim::kSiteCountNames.begin()));
}

void Run::require(bool holds, const std::string& otherwise) {
    if (!holds && !has_failed()) {
        note("FAIL", otherwise);
        result_.failure = without_ids(otherwise);
    }
}

sim::RunResult Run::result() const {
    return {trace_.hash(), trace_.events(), result_.counts, result_.failure};
}

const std::string& Run::subject_of(const Blob& certificate) {
    const auto [entry, is_new] = subjects_.try_emplace(certificate.hash);
    if (is_new) {
        entry->second = read_certificate(*certificate.bytes).value_or(CertificateFacts{}).subject.name;
    }
    return entry->second;
}

}  // namespace fulmar::site::model
