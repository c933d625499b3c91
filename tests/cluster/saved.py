"""A text as people save it."""
import codecs

# name -> a function from the text, without its last line break, to the bytes of the file
ENCODINGS = {
    "Notepad": lambda text: codecs.BOM_UTF8 + text.replace("\n", "\r\n").encode(),
    "PowerShell": lambda text: codecs.BOM_UTF16_LE + f"{text}\n".replace("\n", "\r\n").encode("utf-16-le"),
    "big-endian": lambda text: codecs.BOM_UTF16_BE + f"{text}\n".encode("utf-16-be"),
    "no mark": lambda text: f"{text}\n".encode("utf-16-le"),
    "empty lines": lambda text: f"\r\n{text}\n\n".encode(),
}
BLANKS = {
    "spaces": lambda text: f"  {text} \t\n".encode(),
    "from a web page": lambda text: f"\u00a0{text}\u200b\n".encode("utf-16"),
}
FORMS = ENCODINGS | BLANKS
