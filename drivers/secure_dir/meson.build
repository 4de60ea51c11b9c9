# Sealed links on this machine: OpenSSL, and a driver's folder of certificates.
secure_dir_deps = [secure_dep, secret_file_dep, openssl_dep]
has_ipsec_mb = host_machine.cpu_family() == 'x86_64' and cxx.has_header('intel-ipsec-mb.h')
secure_dir_lib = static_library('fulmar_secure_dir', 'secure_folder.cc',
    openssl_dep.found() ? ['certificates.cc', 'crypto_choice.cc', 'ipsec_mb.cc', 'openssl_credentials.cc', 'openssl_crypto.cc',
        'tls_session.cc'] : ['no_openssl.cc'],
    cpp_args: '-DFULMAR_HAS_IPSEC_MB=' + has_ipsec_mb.to_int().to_string(),
    include_directories: [lib_inc, root_inc],
    dependencies: secure_dir_deps,
    build_by_default: not is_part)
secure_dir_dep = declare_dependency(link_with: secure_dir_lib, include_directories: [lib_inc, root_inc], dependencies: secure_dir_deps)
