# `fulmar init` and `fulmar site`.
site_deps = [sequencer_runtime_dep, config_dep, cli11_dep, fmt_dep, json_dep]
site_lib = static_library('fulmar_site', 'executable.cc', 'folder.cc', 'hosts.cc', 'site.cc', 'site_secrets.cc', 'verbs.cc',
    link_with: embedded_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: site_deps,
    override_options: lightly_optimized)
site_dep = declare_dependency(link_with: site_lib, dependencies: site_deps)
