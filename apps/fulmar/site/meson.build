# `fulmar init`, `fulmar site` and `fulmar secure`.
site_deps = [sequencer_runtime_dep, secure_dir_dep, config_dep, health_dep, cli11_dep, fmt_dep, json_dep]
site_lib = static_library('fulmar_site',
    'certificates.cc', 'executable.cc', 'folder.cc', 'hosts.cc', 'keyring.cc', 'outcome.cc', 'secure_status.cc', 'secure_verbs.cc',
    'settings_text.cc', 'site.cc', 'site_hosts.cc', 'site_links.cc', 'site_secrets.cc', 'steps.cc', 'verbs.cc',
    link_with: embedded_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: site_deps,
    override_options: lightly_optimized)
site_dep = declare_dependency(link_with: site_lib, dependencies: site_deps)
