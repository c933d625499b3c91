# Load generators and micro-benchmarks: built, never run as tests.
executable('s3_bench', 's3_bench.cpp', include_directories: root_inc, dependencies: [crypto_dep, thread_dep])
executable('http_bench', 'http_bench.cpp', dependencies: up_to['gateway'])
executable('kv_bench', 'kv_bench.cpp', dependencies: up_to['disks'])
executable('block_bench', 'block_bench.cpp', dependencies: up_to['disks'])
executable('sparse_node', 'sparse_node.cpp', dependencies: up_to['admin'])
executable('bytes_bench', 'bytes_bench.cpp', dependencies: up_to['gateway'])
