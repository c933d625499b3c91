"""Importing this module gives a standalone script the `pythonpath` of tests/pytest.ini. Folders with such scripts link to it."""
import configparser
import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]

settings = configparser.ConfigParser()
settings.read(TESTS / "pytest.ini")
sys.path += [str((TESTS / folder).resolve()) for folder in settings["pytest"]["pythonpath"].split()]
