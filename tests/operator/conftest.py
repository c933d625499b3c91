def pytest_addoption(parser):
    parser.addoption("--record", action="store_true", help="write what is printed into the scenarios; read the diff")
