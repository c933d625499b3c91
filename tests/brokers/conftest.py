def pytest_configure(config):
    config.addinivalue_line("filterwarnings", "ignore:BlockingConnection is deprecated")
