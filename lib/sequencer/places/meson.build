sequencer_places_sources = files('places.cc')
sequencer_places_deps = [sequencer_order_dep, cluster_member_dep]
sequencer_places_lib = static_library('fulmar_sequencer_places', sequencer_places_sources,
    include_directories: lib_inc,
    dependencies: sequencer_places_deps)
sequencer_places_dep = declare_dependency(link_with: sequencer_places_lib, include_directories: lib_inc,
    dependencies: sequencer_places_deps)
