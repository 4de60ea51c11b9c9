sequencer_state_sources = files('claim_records.cc', 'member_order.cc', 'order_records.cc')
sequencer_state_deps = [sequencer_order_dep, cluster_dep]
sequencer_state_lib = static_library('fulmar_sequencer_state', sequencer_state_sources,
    include_directories: lib_inc,
    dependencies: sequencer_state_deps)
sequencer_state_dep = declare_dependency(link_with: sequencer_state_lib, include_directories: lib_inc,
    dependencies: sequencer_state_deps)
