project('covey', 'cpp', 'c',
  version: '0.2.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: ['cpp_std=c++20', 'c_std=c11', 'warning_level=2', 'werror=true', 'buildtype=release', 'optimization=2',
                    'b_ndebug=false', 'strip=true', 'b_staticpic=false', 'b_pie=true'])

add_project_arguments('-Wshadow=local', '-Wnon-virtual-dtor', '-Wno-missing-field-initializers',
                      '-Wno-unused-parameter',
                      '-Wno-restrict',  # GCC 12 reports std::string assignments (bug 105651)
                      '-Wno-subobject-linkage',  # of sources that are compiled together
                      '-fno-semantic-interposition', language: 'cpp')
if get_option('b_sanitize') != 'none'
  # GCC 12 reports false positives of these under sanitizers.
  add_project_arguments('-Wno-maybe-uninitialized', '-Wno-stringop-overflow', language: 'cpp')
endif

root_inc = include_directories('.')

# Writes sources that include several of ours. tests/lint/own_names.py sees to it that their own names differ.
together = find_program('deploy/together')
# With -O2 a listing takes a fifth more CPU time than with -O3, which takes a quarter longer to compile. What no S3 request waits for,
# and the code of unit tests, gets -Og, which compiles in half the time.
on_requests = get_option('optimization') == '2' ? ['optimization=3'] : []
seldom_run = get_option('optimization') == '2' ? ['optimization=g'] : []

if get_option('b_sanitize') == 'none'
  # Into the binary: as shared libraries these are most of what an idle node keeps resident. OpenSSL stays shared, for
  # its security fixes.
  protobuf_dep = dependency('protobuf', static: true)
  pkg_config = find_program('pkgconfig', 'pkg-config')  # the target's: a cross file calls it pkgconfig
  grpc_inside = ['grpc', 'gpr', 'upb', 'address_sorting', 're2']
  if get_option('prefer_static')  # deploy/package
    grpc_inside += ['cares', 'z']
  endif
  grpc_link = []
  foreach flag : run_command(pkg_config, '--static', '--libs-only-l', 'grpc', check: true).stdout().split()
    name = flag.substring(2)
    inside = name.startswith('absl_') or name in grpc_inside
    grpc_link += inside ? '-l:lib' + name + '.a' : flag
  endforeach
  grpc_dep = declare_dependency(link_args: ['-Wl,--start-group'] + grpc_link + ['-Wl,--end-group', '-Wl,--gc-sections'])
  jemalloc_dep = declare_dependency(compile_args: '-DCOVEY_JEMALLOC',
                                    dependencies: meson.get_compiler('cpp').find_library('jemalloc_pic', static: true))
else
  protobuf_dep = dependency('protobuf')
  grpc_dep = [dependency('grpc'), dependency('absl_synchronization')]
  jemalloc_dep = declare_dependency()
endif

fmt_dep = dependency('fmt')
spdlog_dep = dependency('spdlog')
uv_dep = dependency('libuv')
lmdb_dep = dependency('lmdb')
sodium_dep = dependency('libsodium')
argon2_dep = dependency('libargon2')  # libsodium's Argon2 has one lane, and MinIO uses four
crypto_dep = dependency('libcrypto', static: false)
ssl_dep = dependency('openssl', static: false)
isal_dep = dependency('libisal')
ipsec_dep = declare_dependency()  # store/crypt/wide_gcm.h
if host_machine.cpu_family() == 'x86_64'
  ipsec_dep = declare_dependency(compile_args: '-DCOVEY_IPSEC_MB',
                                 dependencies: meson.get_compiler('cpp').find_library('IPSec_MB', static: true))
endif
zlib_dep = dependency('zlib')
zstd_dep = dependency('libzstd')
xxhash_dep = dependency('libxxhash')
expat_dep = dependency('expat')
json_dep = dependency('nlohmann_json')
httplib_dep = dependency('cpp-httplib')
toml_dep = dependency('tomlplusplus')
doctest_dep = declare_dependency()  # header only: doctest-dev
meson.get_compiler('cpp').has_header('doctest/doctest.h', required: true)
meson.get_compiler('cpp').has_header('tl/expected.hpp', required: true)  # libexpected-dev
llhttp_dep = subproject('llhttp', default_options: ['werror=false', 'warning_level=0']).get_variable('llhttp_dep')
thread_dep = dependency('threads')
protoc = find_program('protoc')

subdir('base')
subdir('proto')
subdir('gossip')
subdir('store')
subdir('s3gw')
subdir('report')
subdir('peer')
subdir('config')
subdir('cluster')
subdir('box')
subdir('remote')
subdir('logs')
subdir('admin')
subdir('doctor')
subdir('cli')
subdir('console')
subdir('features')
subdir('node')
subdir('tests')
