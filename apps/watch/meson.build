# What programs show of a driver by the files that it shares with its clients.
watch_deps = [client_runtime_dep, client_dep, config_dep, layout_dep, memory_map_dep, metrics_dep, output_dep, ring_dep, secret_file_dep,
    status_server_dep, fmt_dep, json_dep]
watch_page = custom_target('watch_page', output: 'watch_page.cc',
    input: ['page/index.html', 'page/style.css', 'page/dom.js', 'page/text.js', 'page/server.js', 'page/timeline.js', 'page/charts.js',
        'page/tables.js', 'page/problems.js', 'page/service_tab.js', 'page/latency_tab.js', 'page/driver_tab.js', 'page/messages_tab.js',
        'page/tabs.js', 'page/main.js'],
    command: [find_program('python3'), files('page/embed.py'), '@OUTPUT@', '@INPUT@'])
# The page is a library of its own, so that a change of it compiles nothing else. Its text is longer than the standard's
# 64 KiB, which compilers warn about.
watch_page_lib = static_library('fulmar_watch_page', watch_page, include_directories: root_inc, override_options: ['unity=off'],
    cpp_args: '-Wno-overlength-strings')
watch_lib = static_library('fulmar_watch',
    'driver_errors.cc', 'driver_view.cc', 'history_cursor.cc', 'history_record.cc', 'lone_subscriptions.cc', 'lost_directory.cc',
    'member_record.cc', 'monitor.cc', 'overview.cc', 'recent_losses.cc', 'status_pages.cc',
    link_with: [watch_page_lib, cluster_file_lib],
    include_directories: [lib_inc, root_inc],
    dependencies: watch_deps,
    override_options: lightly_optimized)
watch_dep = declare_dependency(link_with: watch_lib, include_directories: [lib_inc, root_inc], dependencies: watch_deps)
subdir('service')
