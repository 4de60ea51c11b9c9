sequencer_snapshots_sources = files(
    'application_snapshots.cc', 'copies.cc', 'dismissal.cc', 'file_check.cc', 'kept_files.cc', 'listed_snapshots.cc', 'peer_holdings.cc',
    'snapshot_key.cc', 'transfer_requests.cc', 'uploads.cc')
sequencer_snapshots_deps = [sequencer_order_dep, cluster_member_dep]
sequencer_snapshots_lib = static_library('fulmar_sequencer_snapshots', sequencer_snapshots_sources,
    include_directories: lib_inc,
    dependencies: sequencer_snapshots_deps)
sequencer_snapshots_dep = declare_dependency(link_with: sequencer_snapshots_lib, include_directories: lib_inc,
    dependencies: sequencer_snapshots_deps)
