# The view of a whole service, which the tool and a member's pages ask the member for.
service_view_deps = [watch_dep, operator_client_dep, health_dep, workers_dep]
service_view_lib = static_library('fulmar_service_view',
    'latency.cc', 'latency_history.cc', 'member_facts.cc', 'order_troubles.cc', 'order_view.cc', 'parties.cc', 'polled_line.cc', 'problems.cc',
    'service_json.cc', 'service_monitor.cc', 'service_pages.cc', 'service_view.cc', 'zones.cc',
    include_directories: [lib_inc, root_inc],
    dependencies: service_view_deps,
    override_options: lightly_optimized)
service_view_dep = declare_dependency(link_with: service_view_lib, dependencies: service_view_deps)
