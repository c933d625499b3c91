apiVersion: v2
name: covey
description: A masterless S3 store for small machines
type: application
version: 1.2.0
appVersion: "1.2.0"
kubeVersion: ">=1.25.0-0"
keywords: [s3, object-storage]
