sequencer_places_sources = files(
    'checkpoint_run.cc', 'history_verdict.cc', 'inbox_chunks.cc', 'index_rebuild.cc', 'place_handler.cc', 'place_index.cc',
    'places.cc', 'stretch_scan.cc')
