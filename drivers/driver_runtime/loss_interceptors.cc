#include "drivers/driver_runtime/loss_interceptors.h"

#include <bit>
#include <string_view>
#include <utility>

#include "base/parse.h"
#include "config/text.h"

namespace fulmar::drivers {
namespace {

/// `name=value|name=value`; a name that is not there has no value.
class Arguments {
  public:
    explicit Arguments(std::string_view text) : text_(text) {}

    /// errors: kGeneric for a value that is no such number.
    template <class T>
    [[nodiscard]] Result<T> number(std::string_view name, T otherwise) const {
        std::string_view value = find(name);
        if (value.empty()) {
            return otherwise;
        }
        T out{};
        const bool is_hex = std::is_integral_v<T> && (value.starts_with("0x") || value.starts_with("0X"));
        if (!base::parse_into(value.substr(is_hex ? 2 : 0), out, is_hex ? 16 : 10)) {
            return fail(ErrorCode::kGeneric,
                std::string(name) + " in " + config::quoted(text_) + " is not a valid number");
        }
        return out;
    }

  private:
    [[nodiscard]] std::string_view find(std::string_view name) const {
        for (std::size_t at = 0; at < text_.size();) {
            const std::size_t end = std::min(text_.find('|', at), text_.size());
            const std::string_view part = text_.substr(at, end - at);
            const std::size_t equals = part.find('=');
            if (equals != std::string_view::npos && part.substr(0, equals) == name) {
                return part.substr(equals + 1);
            }
            at = end + 1;
        }
        return {};
    }

    std::string_view text_;
};

Status add_random(const Arguments& arguments, net::FaultSpec& out) {
    FULMAR_TRY(rate, arguments.number("rate", 0.0));
    FULMAR_TRY(seed, arguments.number("seed", out.seed));
    FULMAR_TRY(frames, arguments.number("recv-msg-mask", std::uint32_t{0}));
    if (!(rate >= 0 && rate <= 1)) {
        return fail(ErrorCode::kGeneric, "rate of the loss interceptor must be from 0 to 1");
    }
    // Without a mask, no type of frame is lost.
    out.loss = frames == 0 ? 0 : rate;
    out.seed = seed;
    out.frames = frames == 0 ? net::kAllFrames : frames;
    return Done{};
}

Status add_fixed(const Arguments& arguments, net::FaultSpec& out) {
    FULMAR_TRY(term_id, arguments.number("term-id", 0));
    FULMAR_TRY(offset, arguments.number("term-offset", 0));
    FULMAR_TRY(length, arguments.number("length", 0));
    out.gaps = {.term_id = term_id, .offset = offset, .length = length};
    return Done{};
}

Status add_gaps(const Arguments& arguments, net::FaultSpec& out) {
    FULMAR_TRY(term_id, arguments.number("term-id", 0));
    FULMAR_TRY(radix, arguments.number("gap-radix", 0));
    FULMAR_TRY(length, arguments.number("gap-length", 0));
    FULMAR_TRY(count, arguments.number("total-gaps", 0));
    constexpr std::int32_t kRadixMax = 1 << 30;
    if (radix < 1 || radix > kRadixMax || length < 0 || count < 1) {
        return fail(
            ErrorCode::kGeneric, "the multi-gap-loss interceptor needs gap-radix, gap-length and total-gaps");
    }
    const auto every = static_cast<std::int32_t>(std::bit_ceil(static_cast<std::uint32_t>(radix)));
    out.gaps = {.term_id = term_id, .offset = every, .length = length, .every = every, .count = count};
    return Done{};
}

}  // namespace

Result<net::FaultSpec> fault_of(const LossInterceptors& interceptors) {
    net::FaultSpec out;
    for (const std::string& name : interceptors.incoming) {
        if (name == "loss") {
            FULMAR_TRY_VOID(add_random(Arguments(interceptors.random_args), out));
        } else if (name == "fixed-loss") {
            FULMAR_TRY_VOID(add_fixed(Arguments(interceptors.fixed_args), out));
        } else if (name == "multi-gap-loss") {
            FULMAR_TRY_VOID(add_gaps(Arguments(interceptors.gaps_args), out));
        } else {
            return fail(ErrorCode::kGeneric,
                "interceptor " + config::quoted(name) + " is not loss, fixed-loss or multi-gap-loss");
        }
    }
    out.direction = interceptors.incoming.empty() ? out.direction : net::FaultDirection::kRx;
    return out;
}

}  // namespace fulmar::drivers
