forms_deps = [base_dep, ring_dep, proto_dep, meta_dep, quorum_dep, table_dep, register_dep, merged_dep, block_dep, objects_dep]
forms_sources = ['classes.cpp', 'coder.cpp', 'copy_classes.cpp', 'form_messages.cpp', 'form_plan.cpp', 'service.cpp', 'wishes.cpp']
forms_lib = static_library('forms', run_command(together, 'forms', forms_sources, check: true).stdout().split(),
  include_directories: root_inc, dependencies: forms_deps, override_options: seldom_run)
forms_dep = declare_dependency(link_with: forms_lib, include_directories: root_inc, dependencies: forms_deps)
# As register_seeded_lib (store/register/meson.build).
forms_seeded_lib = static_library('forms_seeded', run_command(together, 'forms_seeded', forms_sources, check: true).stdout().split(),
  cpp_args: '-DCOVEY_SEEDED_BUGS', build_by_default: false, include_directories: root_inc, dependencies: forms_deps, override_options: seldom_run)
forms_seeded_dep = declare_dependency(link_whole: forms_seeded_lib)
