health_lib = static_library('fulmar_health', 'application_facts.cc', 'cause_label.cc', 'link_facts.cc', 'member_health.cc',
    'member_status.cc', 'table.cc', 'trouble.cc', 'trouble_list.cc', 'verdict.cc', 'zone_health.cc',
    include_directories: lib_inc,
    dependencies: config_dep,
    override_options: lightly_optimized)
health_dep = declare_dependency(link_with: health_lib, dependencies: config_dep)
