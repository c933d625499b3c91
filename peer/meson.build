subdir('identity')
subdir('grpc')
