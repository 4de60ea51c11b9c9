sequencer_snapshots_sources = files(
    'application_snapshots.cc', 'copies.cc', 'dismissal.cc', 'kept_files.cc', 'listed_snapshots.cc', 'peer_holdings.cc',
    'snapshot_key.cc', 'transfer_requests.cc', 'uploads.cc')
