#pragma once

#include <utility>

namespace fulmar::base {

/// Runs a function at the end of a scope, which a callback's exception may leave.
template <class Function>
class Finally {
  public:
    explicit Finally(Function function) : function_(std::move(function)) {}
    ~Finally() { function_(); }
    Finally(const Finally&) = delete;
    Finally& operator=(const Finally&) = delete;

  private:
    Function function_;
};

}  // namespace fulmar::base
