# `fulmar init` and `fulmar site`.
packaging = '../../../scripts/packaging'
site_forms = custom_target('site_forms', output: 'site_forms.cc',
    input: ['files/backup.env', 'files/deploy', 'files/gateway-ports.txt', 'files/gateway.toml', 'files/install',
        'files/member-ports.txt', 'files/member.toml', 'files/replica.service',
        packaging / 'fulmar-backup@.service', packaging / 'fulmar-node@.service', packaging / 'fulmard@.service'],
    command: [find_program('python3'), files('embed.py'), '@OUTPUT@', '@INPUT@'])
# The files are a library of their own, so that a change of them compiles nothing else.
site_forms_lib = static_library('fulmar_site_forms', site_forms, include_directories: root_inc, override_options: ['unity=off'])
site_deps = [cluster_file_dep, config_dep, cli11_dep, fmt_dep, json_dep]
site_lib = static_library('fulmar_site', 'folder.cc', 'hosts.cc', 'site.cc', 'site_secrets.cc', 'verbs.cc',
    link_with: site_forms_lib,
    include_directories: [lib_inc, root_inc],
    dependencies: site_deps,
    override_options: lightly_optimized)
site_dep = declare_dependency(link_with: site_lib, dependencies: site_deps)
