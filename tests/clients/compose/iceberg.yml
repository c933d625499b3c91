# As quickstarts of Iceberg have it: the bucket is a host name, and a job with mc waits for the store, empties the bucket and opens it to all.
services:
  minio:
    image: minio/minio
    command: ["server", "/data", "--console-address", ":9001"]
    volumes: ["store:/data"]
    environment:
      - MINIO_ROOT_USER=admin
      - MINIO_ROOT_PASSWORD=lake-secret
      - MINIO_DOMAIN=minio
    networks:
      lake:
        aliases: [warehouse.minio]
  setup:
    image: minio/mc
    depends_on: [minio]
    networks: [lake]
    # It goes on after errors: at first there is no bucket to empty, and later it is there already.
    entrypoint: >
      /bin/sh -c "
      until /usr/bin/mc alias set lake http://minio:9000 admin lake-secret; do sleep 1; done;
      /usr/bin/mc rm -r --force lake/warehouse;
      /usr/bin/mc mb lake/warehouse;
      /usr/bin/mc anonymous set public lake/warehouse
      "
  table:
    image: python-with-pyiceberg # pyiceberg[sql-sqlite,pyarrow]
    depends_on:
      setup: {condition: service_completed_successfully}
    networks: [lake]
    command:
      - python
      - -c
      - |
        from urllib.request import urlopen
        import pyarrow
        from pyiceberg.catalog import load_catalog

        def without_a_key(path):
            return urlopen("http://warehouse.minio:9000/" + path).read()

        assert b"<Key>" not in without_a_key(""), "the bucket was not emptied"
        catalog = load_catalog("lake", **{
            "uri": "sqlite:////tmp/catalog.db", "warehouse": "s3://warehouse/",
            "s3.endpoint": "http://minio:9000", "s3.force-virtual-addressing": "true", "s3.region": "us-east-1",
            "s3.access-key-id": "admin", "s3.secret-access-key": "lake-secret"})
        catalog.create_namespace("city")
        rows = pyarrow.table({"trip": range(1000)})
        table = catalog.create_table("city.trips", rows.schema)
        table.append(rows)
        table.delete("trip >= 600")
        table = catalog.load_table("city.trips")
        assert table.scan().to_arrow()["trip"].to_pylist() == list(range(600))
        assert b"table-uuid" in without_a_key(table.metadata_location.removeprefix("s3://warehouse/"))
        print("the table was read back")
networks:
  lake:
volumes:
  store:
