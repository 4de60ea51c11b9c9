# An exchange on the sequencer. What its programs are made of is a library, for their tests.
exchange_lib = static_library('exchange',
    'engine.cc', 'engine_state.cc', 'input_lines.cc', 'ledger.cc', 'load.cc', 'market_data.cc', 'open_orders.cc', 'order_book.cc',
    'order_flow.cc', 'reports.cc', 'request_line.cc', 'risk.cc', 'risk_check.cc', 'text.cc',
    include_directories: root_inc, dependencies: [fulmar_dep, fmt_dep])
exchange_dep = declare_dependency(link_with: exchange_lib, include_directories: root_inc, dependencies: [fulmar_dep, fmt_dep, base_dep])
exchange_exes = []
foreach name, source : {
    'engine': 'engine_main.cc',
    'engine_both': 'engine_both_main.cc', 'engine_v2': 'engine_v2_main.cc',
    'gateway': 'gateway.cc', 'load': 'load_main.cc', 'market_data': 'market_data_main.cc', 'risk': 'risk_main.cc',
}
    exchange_exes += executable('exchange_' + name, source, dependencies: [exchange_dep, example_deps, sequencer_runtime_dep, json_dep])
endforeach
