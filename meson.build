project('covey', 'cpp', 'c',
  version: '1.2.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0',
  default_options: ['c_std=c2x', 'warning_level=2', 'buildtype=release', 'optimization=2',
                    'b_ndebug=false', 'strip=true', 'b_staticpic=false', 'b_pie=true'])

# Debian 12's Meson does not accept cpp_std=c++23.
add_project_arguments('-std=c++23', '-Wshadow=local', '-Wnon-virtual-dtor', '-Wno-missing-field-initializers',
                      '-Wno-unused-parameter',
                      '-Wno-cpp',  # Debian's Abseil and doctest include <ciso646>
                      '-Wno-restrict',  # GCC 12 reports std::string assignments (bug 105651)
                      '-Wno-subobject-linkage',  # of sources that are compiled together
                      '-fno-semantic-interposition', language: 'cpp')
if get_option('b_sanitize') != 'none'
  # GCC 12 reports false positives of these under sanitizers.
  add_project_arguments('-Wno-maybe-uninitialized', '-Wno-stringop-overflow', language: 'cpp')
endif

root_inc = include_directories('.')

# Three sources of peer/grpc use gRPC's internals (docs/internals/build.md). The core library of gRPC 1.51 has version 29.
grpc_version = dependency('grpc', static: false).version()
grpc_is_tested = grpc_version == '29.0.0'
if not grpc_is_tested and not get_option('untested_grpc')
  error(f'Covey uses internals of gRPC 1.51 (core library 29.0.0), but found core library @grpc_version@. ' +
        'Build with the Dockerfile, or pass -Duntested_grpc=true and run the tests before you store data.')
endif

if get_option('b_sanitize') == 'none'
  # GCC 16's runtime is newer than Debian's, and the binary has to run on machines without it.
  add_project_link_arguments('-static-libstdc++', '-static-libgcc', language: 'cpp')
  # Into the binary: as shared libraries these are most of what an idle node keeps resident. OpenSSL stays shared, for
  # its security fixes.
  protobuf_dep = dependency('protobuf', static: true)
  pkg_config = find_program('pkgconfig', 'pkg-config')  # the target's: a cross file calls it pkgconfig
  grpc_inside = ['grpc', 'gpr', 'upb', 'address_sorting', 're2']
  if get_option('prefer_static')  # deploy/package
    grpc_inside += ['cares', 'z']
  endif
  grpc_link = []
  foreach flag : run_command(pkg_config, '--static', '--libs-only-l', 'grpc', 're2', check: true).stdout().split()
    name = flag.substring(2)
    inside = name.startswith('absl_') or name in grpc_inside
    grpc_link += inside ? '-l:lib' + name + '.a' : flag
  endforeach
  if grpc_is_tested  # peer/grpc/window_updates.cpp
    grpc_link += '-Wl,--wrap=_ZN9grpc_core6chttp217StreamFlowControl12UpdateActionENS0_17FlowControlActionE'
  endif
  grpc_dep = declare_dependency(link_args: ['-Wl,--start-group'] + grpc_link + ['-Wl,--end-group', '-Wl,--gc-sections'])
  jemalloc_dep = declare_dependency(compile_args: '-DCOVEY_JEMALLOC',
                                    dependencies: meson.get_compiler('cpp').find_library('jemalloc_pic', static: true))
else
  protobuf_dep = dependency('protobuf')
  grpc_dep = [dependency('grpc'), dependency('absl_synchronization')]
  jemalloc_dep = declare_dependency()
endif

cpp = meson.get_compiler('cpp')
ipsec_dep = declare_dependency()  # store/crypt/ipsec_gcm.h
if host_machine.cpu_family() == 'x86_64'
  ipsec = cpp.find_library('IPSec_MB', static: true)
  ipsec_args = ['-DCOVEY_IPSEC_MB']
  if cpp.has_function('aes_gcm_pre_256_vaes_avx2', dependencies: ipsec)  # in Debian 13, but not in 12
    ipsec_args += '-DCOVEY_IPSEC_MB_VAES_AVX2'
  endif
  ipsec_dep = declare_dependency(compile_args: ipsec_args, dependencies: ipsec)
endif
# Libraries that are headers alone, and those that are loaded when they are first needed.
foreach header : ['doctest/doctest.h', 'CLI/CLI.hpp', 'nlohmann/json.hpp', 'toml++/toml.h',
                  'curl/curl.h', 'librdkafka/rdkafka.h', 'mosquitto.h', 'nats/nats.h', 'amqp.h']
  cpp.has_header(header, required: true)
endforeach
llhttp_dep = dependency('libllhttp', static: true, fallback: ['llhttp', 'llhttp_dep'], default_options: ['werror=false', 'warning_level=0'])
crypto_dep = dependency('libcrypto', static: false)
thread_dep = dependency('threads')
protoc = find_program('protoc')

# Nothing of ours throws, and the code that would clean up after an exception takes long to compile. An error of the JSON library
# still throws, so that a command can report it.
no_exceptions = ['-fno-exceptions', '-DJSON_THROW_USER(error)=std::__throw_runtime_error((error).what())']
with_exceptions = ['base', 'cli']  # for spdlog and CLI11

# Code that the training does not reach is optimised as usual. Threads race for the counters, which needs the correction.
profile_flags = {
  'off': [],
  'record': ['-fprofile-generate', '-Wno-error'],
  'use': ['-fprofile-use', '-fprofile-partial-training', '-fprofile-correction', '--param=hot-bb-count-ws-permille=999', '-flto=auto', '-Wno-error'],
}[get_option('profile')]

subdir('proto')
subdir('report')
subdir('console')

# What a unit needs beside the units above it in units.txt. The units below it get these too.
needs = {
  'base': [dependency('fmt'), dependency('spdlog'), dependency('libisal'), dependency('libuv'), dependency('libsodium'), thread_dep],
  'gossip': [dependency('libxxhash')],
  'disks': [proto_dep, dependency('lmdb')],
  'model': [crypto_dep, ipsec_dep],
  'objects': [dependency('libzstd')],
  'gateway': [llhttp_dep, dependency('openssl', static: false), dependency('expat')],
  'cluster': [grpc_dep, dependency('zlib')],
  # The shared library of hiredis has another name in each release of Debian.
  'events': [cpp.find_library('hiredis', static: true)],
  'import': [dependency('libargon2')],  # libsodium's Argon2 has one lane, and MinIO uses four
  'admin': [declare_dependency(sources: admin_api[0])],
  # The shared libarchive would load libxml2 and ICU, which its tar reader does not need.
  'bulk': [cpp.find_library('archive', static: true), dependency('liblz4'), cpp.find_library('bz2')],
  'node': [jemalloc_dep],
}
generated = {'settings': [version_source], 'admin': [console_files, admin_api[1]], 'cli': [commit_source]}

unit_source = {}
unit_options = {}
up_to = {}   # for a program: this unit and all above it
seeded = {}  # for link_whole: this unit with its seeded bugs (base/core/seeded_bug.h)
needed = [declare_dependency(include_directories: root_inc, link_args: profile_flags)]
libraries = []
optimised = {'3': [], '2': [], 'g': []}
together = find_program('deploy/together')
sources_of = {}
foreach line : run_command(together, '--list', check: true).stdout().strip().split('\n')
  words = line.split()
  sources_of += {words[1]: sources_of.get(words[1], []) + [words[0]]}
endforeach
foreach name : get_option('separate')
  assert(name == 'all' or name in sources_of, f'-Dseparate takes "all" or names from the first column of units.txt, not "@name@"')
endforeach
foreach line : import('fs').read('units.txt').split('\n')
  if line == '' or line.startswith('#')
    continue
  endif
  words = line.split()
  name = words[0]
  needed += needs.get(name, [])
  joined = custom_target(output: name + '.cpp', depfile: name + '.d', command: [together, name, '@OUTPUT@', '@DEPFILE@'])
  if 'all' in get_option('separate') or name in get_option('separate')
    unit_source += {name: files(sources_of[name])}
  else
    unit_source += {name: joined}
    # Nothing links this library. It lists the sources in compile_commands.json, for editors.
    static_library(name + '_sources', sources_of[name], dependencies: needed, build_by_default: false)
  endif
  unit_options += {name: get_option('optimization') == '2' ? ['optimization=' + words[1]] : []}
  if words[2].startswith('tests/')
    continue
  endif
  flags = name in with_exceptions ? [] : no_exceptions
  if words[1] == '3' or name in ['gossip', 'cluster']
    flags += profile_flags
  endif
  how = {'sources': generated.get(name, []), 'dependencies': needed}
  libraries += static_library(name, unit_source[name], cpp_args: flags, override_options: unit_options[name], kwargs: how)
  optimised += {words[1]: optimised[words[1]] + [libraries[-1]]}
  seeded += {name: static_library(name + '_seeded', joined, cpp_args: [flags, '-DCOVEY_SEEDED_BUGS'], build_by_default: false,
                                  override_options: ['optimization=g'], kwargs: how)}
  up_to += {name: declare_dependency(link_with: libraries, dependencies: needed)}
endforeach

subdir('node')
subdir('tests')
