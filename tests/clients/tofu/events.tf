# Rules for events, with each kind of destination that the aws provider has. test_events.py applies it alone.
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
  backend "s3" {}
}

variable "endpoint" { type = string }
variable "bucket" { type = string }
variable "queue" { type = string }
variable "hook" { type = string }
variable "suffix" { type = string }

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

resource "aws_s3_bucket_notification" "main" {
  bucket = var.bucket
  queue {
    queue_arn = "arn:covey:sqs::${var.queue}:queue"
    events    = ["s3:ObjectCreated:*", "s3:LifecycleExpiration:*"]
  }
  topic {
    topic_arn     = "arn:aws:sns:us-east-1:123456789012:${var.queue}"
    events        = ["s3:ObjectRemoved:*"]
    filter_prefix = "tmp/"
  }
  lambda_function {
    id                  = "thumbnails"
    lambda_function_arn = "arn:aws:lambda:us-east-1:123456789012:function:${var.hook}"
    events              = ["s3:ObjectCreated:Put"]
    filter_prefix       = "in/"
    filter_suffix       = var.suffix
  }
}
