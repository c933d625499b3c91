# Rules for replication, with all that Covey takes of the aws provider. test_replication.py applies it alone.
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
  backend "s3" {}
}

variable "endpoint" { type = string }
variable "here" { type = string }
variable "there" { type = string }
variable "link" { type = string }
variable "prefix" { type = string }

provider "aws" {
  s3_use_path_style           = true
  skip_credentials_validation = true
  skip_metadata_api_check     = true
  skip_requesting_account_id  = true
  endpoints {
    s3        = var.endpoint
    s3control = var.endpoint
  }
}

resource "aws_s3_bucket_replication_configuration" "main" {
  bucket = var.here
  role   = "arn:aws:iam::000000000000:role/${var.link}"

  rule {
    id       = "all"
    priority = 1
    status   = "Enabled"
    filter { prefix = var.prefix }
    delete_marker_replication { status = "Enabled" }
    existing_object_replication { status = "Enabled" }
    source_selection_criteria {
      replica_modifications { status = "Enabled" }
      sse_kms_encrypted_objects { status = "Enabled" }
    }
    destination {
      bucket        = "arn:aws:s3:::${var.there}"
      storage_class = "STANDARD_IA"
      account       = "123456789012"
      access_control_translation { owner = "Destination" }
      metrics {
        status = "Enabled"
        event_threshold { minutes = 15 }
      }
      replication_time {
        status = "Enabled"
        time { minutes = 15 }
      }
    }
  }
  rule {
    priority = 2
    status   = "Enabled"
    filter {
      and {
        prefix = "tagged/"
        tags   = { a = "b", c = "d e" }
      }
    }
    delete_marker_replication { status = "Disabled" }
    destination { bucket = "arn:aws:s3:::${var.link}/${var.there}" }
  }
  rule {
    id       = "empty filter"
    priority = 3
    status   = "Disabled"
    filter {}
    delete_marker_replication { status = "Disabled" }
    destination { bucket = "arn:aws:s3:::${var.there}" }
  }
  rule {
    id     = "first schema"
    status = "Disabled"
    destination { bucket = "arn:aws:s3:::${var.there}" }
  }
}
