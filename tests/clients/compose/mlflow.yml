# As projects run MLflow on MinIO: a job with mc makes a bucket, and a user who has only that bucket.
services:
  minio:
    image: minio/minio
    command: server /data --console-address :9001
    volumes: ["store:/data"]
    environment:
      MINIO_ROOT_USER: keeper
      MINIO_ROOT_PASSWORD: keeper-secret
    healthcheck:
      test: ["CMD", "mc", "ready", "local"]
  setup:
    image: minio/mc
    depends_on:
      minio: {condition: service_healthy}
    entrypoint: ["/bin/sh", "-ec"]
    command:
      - |
        mc alias set store http://minio:9000 keeper keeper-secret
        mc mb --ignore-existing store/artifacts store/private
        cat > /tmp/policy.json <<END
        {"Version": "2012-10-17", "Statement": [
          {"Effect": "Allow", "Action": ["s3:ListBucket", "s3:GetBucketLocation"], "Resource": ["arn:aws:s3:::artifacts"]},
          {"Effect": "Allow", "Action": ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"], "Resource": ["arn:aws:s3:::artifacts/*"]}]}
        END
        mc admin policy create store artifacts-only /tmp/policy.json
        mc admin user add store tracker tracker-secret
        mc admin policy attach store artifacts-only --user tracker
  train:
    image: python-with-mlflow # mlflow-skinny, boto3, SQLAlchemy and Alembic
    depends_on:
      setup: {condition: service_completed_successfully}
    volumes: ["runs:/runs"]
    environment:
      AWS_ACCESS_KEY_ID: tracker
      AWS_SECRET_ACCESS_KEY: tracker-secret
      MLFLOW_S3_ENDPOINT_URL: http://minio:9000
      MLFLOW_TRACKING_URI: sqlite:////runs/mlflow.db
      MLFLOW_DISABLE_TELEMETRY: "true"
    command:
      - python
      - -c
      - |
        from pathlib import Path
        import boto3, mlflow

        weights = b"weights " * 1_500_000  # large enough to go in parts
        Path("/tmp/weights").write_bytes(weights)
        if not mlflow.get_experiment_by_name("trial"):
            mlflow.create_experiment("trial", artifact_location="s3://artifacts/trial")
        mlflow.set_experiment("trial")
        with mlflow.start_run():
            mlflow.log_artifact("/tmp/weights", "model")
        runs = mlflow.search_runs(output_format="list")
        for run in runs:
            folder = mlflow.artifacts.download_artifacts(run_id=run.info.run_id, artifact_path="model")
            assert Path(folder, "weights").read_bytes() == weights
        s3 = boto3.client("s3", endpoint_url="http://minio:9000")
        try:
            s3.put_object(Bucket="private", Key="stray", Body=b"")
        except s3.exceptions.ClientError as error:
            print(f"runs read back: {len(runs)}; another bucket: {error.response['Error']['Code']}")
volumes:
  store:
  runs:
