sequencer_order_sources = files(
    'heartbeat.cc', 'batch.cc', 'claims.cc', 'dispute.cc', 'group_copies.cc', 'inbox_queue.cc',
    'inbox_selection.cc', 'keeping_entries.cc',
    'leader_order.cc', 'order_state.cc', 'outbox.cc', 'rebuild.cc', 'rule_history.cc', 'rules.cc')
sequencer_order_deps = [base_dep]
sequencer_order_lib = static_library('fulmar_sequencer_order', sequencer_order_sources,
    include_directories: lib_inc,
    dependencies: sequencer_order_deps,
    build_by_default: not is_part)
sequencer_order_dep = declare_dependency(link_with: sequencer_order_lib, include_directories: lib_inc,
    dependencies: sequencer_order_deps)
