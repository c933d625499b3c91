# Debian 12 and Ubuntu 24.04 ship llhttp only as C sources, in the package node-llhttp.
project('llhttp', 'c', meson_version: '>=1.0')

llhttp_dir = '/usr/share/llhttp'
llhttp_inc = '/usr/share/include/llhttp'
if not import('fs').exists(llhttp_dir / 'llhttp.c')
  error('llhttp is missing. Run deploy/install-deps, or install the llhttp development package of your distribution.')
endif
llhttp_lib = static_library('llhttp',
  llhttp_dir / 'api.c', llhttp_dir / 'http.c', llhttp_dir / 'llhttp.c',
  c_args: ['-I' + llhttp_inc, '-w'])
llhttp_dep = declare_dependency(link_with: llhttp_lib, compile_args: ['-isystem', llhttp_inc])
