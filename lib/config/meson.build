config_lib = static_library('fulmar_config',
    'advice.cc', 'advice_text.cc', 'channel_params.cc', 'channel_uri.cc', 'channel_values.cc', 'credential_lines.cc', 'port_device.cc',
    'port_spec.cc', 'raw_keys.cc', 'setting_forms.cc', 'setting_table.cc', 'text.cc', 'units.cc',
    include_directories: lib_inc,
    dependencies: [base_dep, port_dep])
config_dep = declare_dependency(
    link_with: config_lib,
    include_directories: lib_inc,
    dependencies: [base_dep, port_dep])
# Reads settings from files. A client has none, and so needs no parser.
toml_keys_lib = static_library('fulmar_toml_keys', 'toml_keys.cc',
    include_directories: lib_inc,
    dependencies: [config_dep, tomlpp_dep.partial_dependency(includes: true)],
    override_options: lightly_optimized,
    build_by_default: not is_part)
toml_keys_dep = declare_dependency(link_with: toml_keys_lib, dependencies: config_dep)
if with_drivers
    settings_lib = static_library('fulmar_settings', 'property_lines.cc', 'settings_loader.cc', 'variables.cc',
        include_directories: lib_inc,
        dependencies: config_dep,
        override_options: lightly_optimized,
        build_by_default: not is_part)
    # A program that reads no file of settings need not wait for the parser to compile.
    bare_settings_dep = declare_dependency(link_with: settings_lib, dependencies: config_dep)
    settings_dep = declare_dependency(dependencies: [bare_settings_dep, toml_keys_dep])
endif
