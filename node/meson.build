# Of a template that several libraries use, the linker keeps the first copy that it sees. The optimised libraries come first and
# whole, so that requests never run a slow copy.
executable('covey', 'main.cpp', link_whole: optimised['3'] + [proto_lib] + optimised['2'], dependencies: up_to['node'], install: true)
