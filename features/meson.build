subdir('events')
subdir('replication')
subdir('import')
