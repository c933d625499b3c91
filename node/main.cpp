#include "cli/cli.h"
#include "node/serve.h"

int main(int argc, char** argv) { return covey::run_cli(argc, argv, covey::serve_node); }
