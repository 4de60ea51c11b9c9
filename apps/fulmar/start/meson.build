# The verbs new, dev and send. They call the tool's shared code, so only the tool can link them.
start_deps = [sequencer_runtime_dep, sequencer_leader_dep, stored_dep, service_view_dep, schema_file_dep, cli11_dep]
start_lib = static_library('fulmar_start', 'child.cc', 'dev.cc', 'dev_builds.cc', 'dev_cluster.cc', 'dev_folder.cc',
    'dev_page.cc', 'json_sbe.cc', 'new.cc', 'program.cc', 'send.cc',
    link_with: embedded_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: start_deps,
    override_options: lightly_optimized)
start_dep = declare_dependency(link_with: start_lib, dependencies: start_deps)
