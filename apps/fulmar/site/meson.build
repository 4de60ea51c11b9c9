# The folder and the deploy know no command line and no machine, so the simulator links them.
site_core_deps = [cluster_file_dep, client_runtime_dep, secure_dir_dep, backup_dep, config_dep, fmt_dep, json_dep]
site_folder_sources = files(
    'certificates.cc', 'description.cc', 'description_text.cc', 'folder.cc', 'generations.cc', 'hand_edits.cc', 'hosts.cc', 'keyring.cc',
    'keyring_pages.cc', 'name_constraints.cc',
    'released_folder.cc', 'rendered_files.cc', 'rendering.cc', 'roles_text.cc', 'settings.cc', 'settings_text.cc', 'site.cc',
    'site_changes.cc', 'site_secrets.cc', 'steps.cc')
site_deploy_sources = files(
    'deploy/deployment.cc', 'deploy/installed.cc', 'deploy/installer.cc', 'deploy/part.cc', 'deploy/plan.cc', 'deploy/plan_machines.cc',
    'deploy/plan_restore.cc', 'deploy/plan_zones.cc', 'deploy/restart_gates.cc', 'deploy/service.cc', 'deploy/situation.cc',
    'deploy/frame_length.cc', 'deploy/wishes.cc')
site_libs = []
foreach name : ['site_deploy', 'site_folder']
    site_libs += static_library('fulmar_' + name, get_variable(name + '_sources'),
        include_directories: [lib_inc, root_inc],
        dependencies: site_core_deps,
        override_options: lightly_optimized)
endforeach
site_core_dep = declare_dependency(link_with: [site_libs, embedded_lib], dependencies: site_core_deps)

subdir('machine')
