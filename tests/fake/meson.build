executable('fake_gateway', 'fake_gateway_main.cpp', dependencies: up_to['ops'])
