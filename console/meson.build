console_files = custom_target('console_files', output: 'embedded.cpp', depfile: 'embedded.d',
  command: [find_program('embed'), '@OUTPUT@', '@DEPFILE@'])
