// Visits every state of a Murphi model that translate.py has turned into "model.h". Rumur's own verifier does
// the same more slowly, and check.py holds the two against each other.
//
//     search PLANT [NAME]
//
// It prints `states N`, `fired RULE` and `covered TEXT`. If an invariant breaks, it prints `broken TEXT` and
// ends with status 1. It goes breadth first, and prints a shortest sequence of rules to there. With a NAME it
// goes depth first, which needs less memory, and reports its progress under that name. A state is remembered
// by a hash of 64 bits, so among N states one is skipped with a chance of N * N / 2^65.
#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <deque>
#include <initializer_list>
#include <type_traits>
#include <vector>

namespace {

struct Broken {
    const char* what;
};

std::vector<const char*> covered;

[[noreturn]] void failed_assertion(const char* what) {
    throw Broken{what};
}

void cover(const char* what) {
    if (std::find(covered.begin(), covered.end(), what) == covered.end()) {
        covered.push_back(what);
    }
}

}  // namespace

#include "model.h"

namespace {

static_assert(std::has_unique_object_representations_v<Model>, "equal states have equal bytes");

std::uint64_t hash_of(const Model& model) {
    std::uint64_t words[(sizeof model + 7) / 8] = {};
    std::memcpy(words, &model, sizeof model);
    std::uint64_t hash = 0x9e3779b97f4a7c15;
    for (const std::uint64_t word : words) {
        hash = (hash ^ word) * 0xd6e8feb86659fd93;
        hash ^= hash >> 32;
        hash *= 0xd6e8feb86659fd93;
        hash ^= hash >> 32;
    }
    return hash == 0 ? 1 : hash;
}

class Seen {
  public:
    /// Returns whether it is new.
    bool add(std::uint64_t hash) {
        if (count_ > slots_.size() / 8 * 7) {
            grow();
        }
        const bool is_new = put(hash);
        count_ += is_new ? 1 : 0;
        return is_new;
    }
    void expect(std::uint64_t hash) const { __builtin_prefetch(&slots_[hash & (slots_.size() - 1)]); }
    [[nodiscard]] std::size_t count() const { return count_; }

  private:
    bool put(std::uint64_t hash) {
        std::size_t at = hash & (slots_.size() - 1);
        while (slots_[at] != 0 && slots_[at] != hash) {
            at = (at + 1) & (slots_.size() - 1);
        }
        const bool is_new = slots_[at] == 0;
        slots_[at] = hash;
        return is_new;
    }
    void grow() {
        std::vector<std::uint64_t> old(slots_.size() * 2);
        old.swap(slots_);
        for (const std::uint64_t hash : old) {
            if (hash != 0) {
                put(hash);
            }
        }
    }

    std::vector<std::uint64_t> slots_ = std::vector<std::uint64_t>(1 << 16);
    std::size_t count_ = 0;
};

struct Parameter {
    const char* name;
    int value;
};
using Parameters = std::initializer_list<Parameter>;

class Search {
  public:
    explicit Search(const char* name) : name_(name), is_depth_first_(name != nullptr) {}

    bool run(const Model& start) {
        bool holds = true;
        try {
            admit(start, hash_of(start));
            while (!open_.empty()) {
                const Model state = is_depth_first_ ? open_.back() : open_.front();
                is_depth_first_ ? open_.pop_back() : open_.pop_front();
                expand(state);
                ++now_.parent;
            }
        } catch (const Broken& broken) {
            print_trace();
            std::printf("broken %s\n", broken.what);
            holds = false;
        }
        std::printf("states %zu\n", seen_.count());
        for (const char* rule : fired_) {
            if (rule != nullptr) {
                std::printf("fired %s\n", rule);
            }
        }
        return holds;
    }

  private:
    /// How a state was reached first: from which state, and by which rule and parameters, both in their
    /// order.
    struct Origin {
        std::uint32_t parent = 0;
        std::uint32_t instance = 0;
    };
    struct Successor {
        Model state;
        std::uint64_t hash = 0;
        std::uint32_t instance = 0;
    };

    void expand(Model state) {
        successors_.clear();
        now_.instance = 0;
        Model::for_each_rule([&](int rule, const char* name, Parameters, auto guard, auto action) {
            if (guard(state)) {
                fired_.at(rule) = name;
                Successor& next = successors_.emplace_back(Successor{state, 0, now_.instance});
                action(next.state);
                if (std::memcmp(&next.state, &state, sizeof state) == 0) {
                    successors_.pop_back();
                } else {
                    next.hash = hash_of(next.state);
                    seen_.expect(next.hash);
                }
            }
            ++now_.instance;
        });
        for (const Successor& next : successors_) {
            now_.instance = next.instance;
            admit(next.state, next.hash);
        }
    }

    void admit(const Model& state, std::uint64_t hash) {
        if (seen_.add(hash)) {
            open_.emplace_back(state).check_invariants();
            if (!is_depth_first_) {
                origins_.push_back(now_);
            } else if (seen_.count() % 20'000'000 == 0) {
                std::fprintf(stderr, "%s: %zu million states so far\n", name_, seen_.count() / 1'000'000);
            }
        }
    }

    void print_trace() const {
        if (origins_.empty()) {
            return;
        }
        std::deque<std::uint32_t> instances{now_.instance};
        for (std::uint32_t state = now_.parent; state != 0; state = origins_[state].parent) {
            instances.push_front(origins_[state].instance);
        }
        for (std::uint32_t left : instances) {
            Model::for_each_rule([&](int, const char* name, Parameters parameters, auto, auto) {
                if (left-- == 0) {
                    std::printf("rule %s", name);
                    for (const Parameter& parameter : parameters) {
                        std::printf(" %s=%d", parameter.name, parameter.value);
                    }
                    std::printf("\n");
                }
            });
        }
    }

    const char* name_;
    bool is_depth_first_;
    Seen seen_;
    std::deque<Model> open_;
    std::deque<Origin> origins_;
    std::vector<Successor> successors_;
    Origin now_;
    std::array<const char*, 64> fired_{};
};

}  // namespace

int main(int argc, char** argv) {
    const auto* plant = std::find_if(std::begin(Model::kPlants), std::end(Model::kPlants),
        [&](const char* name) { return argc > 1 && std::strcmp(name, argv[1]) == 0; });
    if (plant == std::end(Model::kPlants)) {
        std::fprintf(stderr, "usage: search PLANT [NAME], with a value of the model's type Plant\n");
        return 2;
    }
    static Model start;
    try {
        start.startstate_start();
    } catch (const Broken& broken) {
        std::fprintf(stderr, "the start state fails: %s\n", broken.what);
        return 2;
    }
    start.plant = static_cast<Model::Plant>(plant - std::begin(Model::kPlants));
    const bool holds = Search(argc > 2 ? argv[2] : nullptr).run(start);
    for (const char* what : covered) {
        std::printf("covered %s\n", what);
    }
    return holds ? 0 : 1;
}
