"""Builds and sends bulk uploads."""
import tarfile


def tar_of(files):
    parts = []
    for name, data in files.items():
        info = tarfile.TarInfo(name)
        info.size = len(data)
        parts += [info.tobuf(), data, bytes(-len(data) % 512)]
    return b"".join([*parts, bytes(1024)])


def put_archive(client, bucket, tar, **metadata):
    client.put_object(Bucket=bucket, Key="bulk.tar", Body=tar, Metadata={"snowball-auto-extract": "true", **metadata})
