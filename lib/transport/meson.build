transport_sources = files(
    'destination_tracker.cc',
    'gap_list.cc', 'group_flow_control.cc',
    'image.cc',
    'image_on_data.cc',
    'image_paths.cc',
    'image_repair.cc',
    'image_transmit.cc',
    'ipc_publication.cc',
    'nak_backoff.cc',
    'network_publication.cc',
    'network_publication_conduct.cc',
    'network_publication_control.cc',
    'network_publication_send.cc',
    'receive_window.cc',
    'receiver_liveness.cc',
    'retransmit_handler.cc',
)
transport_lib = static_library('fulmar_transport', transport_sources,
    include_directories: lib_inc,
    dependencies: [term_dep, observe_dep, port_dep],
    build_by_default: not is_part)
transport_dep = declare_dependency(link_with: transport_lib, include_directories: lib_inc,
    dependencies: [term_dep, observe_dep, port_dep])
