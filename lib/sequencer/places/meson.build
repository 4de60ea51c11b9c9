sequencer_places_sources = files(
    'checkpoint_run.cc', 'history_verdict.cc', 'index_rebuild.cc', 'place_desk.cc', 'place_index.cc', 'places.cc',
    'stretch_scan.cc')
sequencer_places_deps = [sequencer_order_dep, sequencer_state_dep, cluster_member_dep]
sequencer_places_lib = static_library('fulmar_sequencer_places', sequencer_places_sources,
    include_directories: lib_inc,
    dependencies: sequencer_places_deps)
sequencer_places_dep = declare_dependency(link_with: sequencer_places_lib, include_directories: lib_inc,
    dependencies: sequencer_places_deps)
