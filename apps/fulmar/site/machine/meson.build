# The real machines of a deploy, and the way to them. They use the tool's readers of a member's directory.
site_machine_deps = [site_core_dep, stored_dep, service_view_dep, pmd_glue_dep, health_dep]
site_machine_lib = static_library('fulmar_site_machine',
    'file_access.cc', 'local_files.cc', 'local_machine.cc', 'program_run.cc', 'readiness.cc', 'systemd.cc', 'trial.cc', 'users.cc',

    'leader_probe.cc', 'path_probe.cc', 'running_probes.cc', 'stored_probes.cc',

    'serving.cc', 'ssh_line.cc', 'wire.cc', 'zone_host.cc',
    cpp_args: ['-DFULMAR_VERSION="' + meson.project_version() + '"'],
    include_directories: [lib_inc, root_inc],
    dependencies: site_machine_deps,
    override_options: lightly_optimized)
site_machine_dep = declare_dependency(link_with: site_machine_lib, dependencies: site_machine_deps)
