# A bucket with every setting that the aws provider has for what Covey does. test_tofu.py applies it in steps.
terraform {
  required_providers {
    aws = { source = "registry.terraform.io/hashicorp/aws" }
  }
  backend "s3" {}
}

variable "endpoint" { type = string }
variable "name" { type = string }
variable "days" { type = number }
variable "settings" { type = bool }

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

resource "aws_s3_bucket" "main" {
  bucket              = var.name
  force_destroy       = true
  object_lock_enabled = true
  tags                = { team = "a b", days = var.days }
}

resource "aws_s3_bucket" "logs" {
  bucket        = "${var.name}-logs"
  force_destroy = true
}

resource "aws_s3_bucket_versioning" "main" {
  bucket = aws_s3_bucket.main.id
  versioning_configuration { status = "Enabled" }
}

resource "aws_s3_object" "kept" {
  bucket                        = aws_s3_bucket.main.id
  key                           = "kept"
  content                       = "until 2050"
  object_lock_mode              = "GOVERNANCE"
  object_lock_retain_until_date = "2050-01-01T00:00:00Z"
  force_destroy                 = true
  depends_on                    = [aws_s3_bucket_versioning.main]
}

# Not where a bucket says how long objects are kept: the provider takes that for a change of them.
resource "aws_s3_object" "note" {
  bucket       = aws_s3_bucket.logs.id
  key          = "dir/note ü"
  content      = "${var.days} days"
  content_type = "text/plain"
  tags         = { kind = "note" }
}

resource "aws_s3_object_copy" "copy" {
  bucket            = aws_s3_bucket.logs.id
  key               = "copy"
  source            = "${aws_s3_bucket.logs.id}/${aws_s3_object.note.key}"
  tagging_directive = "REPLACE"
  tags              = { kind = "copy" }
}

resource "aws_s3_bucket_ownership_controls" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  rule { object_ownership = var.days > 30 ? "ObjectWriter" : "BucketOwnerPreferred" }
}

resource "aws_s3_bucket_acl" "main" {
  count      = var.settings ? 1 : 0
  bucket     = aws_s3_bucket.main.id
  acl        = "private"
  depends_on = [aws_s3_bucket_ownership_controls.main]
}

resource "aws_s3_bucket_public_access_block" "main" {
  count                   = var.settings ? 1 : 0
  bucket                  = aws_s3_bucket.main.id
  block_public_acls       = true
  restrict_public_buckets = var.days > 30
}

resource "aws_s3_bucket_policy" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "OnlyTls", Effect = "Deny", Principal = "*", Action = "s3:*", Resource = "${aws_s3_bucket.main.arn}/secret/*"
      Condition = { Bool = { "aws:SecureTransport" = "false" }, NumericLessThan = { "s3:TlsVersion" = var.days } }
    }]
  })
}

resource "aws_s3_bucket_lifecycle_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  rule {
    id     = "logs"
    status = "Enabled"
    filter {
      and {
        prefix                   = "logs/"
        object_size_greater_than = 500
        tags                     = { keep = "no" }
      }
    }
    expiration { days = var.days }
    noncurrent_version_expiration {
      noncurrent_days           = 7
      newer_noncurrent_versions = 2
    }
  }
  rule {
    id     = "archive"
    status = "Enabled"
    filter { prefix = "archive/" }
    transition {
      days          = 30
      storage_class = "STANDARD_IA"
    }
    transition {
      days          = 90
      storage_class = "GLACIER_IR"
    }
    noncurrent_version_transition {
      noncurrent_days = 30
      storage_class   = "STANDARD_IA"
    }
  }
  rule {
    id     = "uploads"
    status = "Enabled"
    filter {}
    abort_incomplete_multipart_upload { days_after_initiation = 2 }
  }
}

resource "aws_s3_bucket_cors_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  cors_rule {
    allowed_headers = ["*"]
    allowed_methods = ["PUT", "POST"]
    allowed_origins = ["https://app.example.net"]
    expose_headers  = ["ETag"]
    max_age_seconds = var.days
  }
}

resource "aws_s3_bucket_object_lock_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  rule {
    default_retention {
      mode = "GOVERNANCE"
      days = var.days
    }
  }
}

resource "aws_s3_bucket_logging" "main" {
  count         = var.settings ? 1 : 0
  bucket        = aws_s3_bucket.main.id
  target_bucket = aws_s3_bucket.logs.id
  target_prefix = "of-${var.days}/"
}

resource "aws_s3_bucket_request_payment_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  payer  = var.days > 30 ? "BucketOwner" : "Requester"
}

resource "aws_s3_bucket_accelerate_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  status = var.days > 30 ? "Suspended" : "Enabled"
}

resource "aws_s3_bucket_server_side_encryption_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  rule {
    apply_server_side_encryption_by_default { sse_algorithm = var.days > 30 ? "AES256" : "aws:kms" }
    bucket_key_enabled = true
  }
}

resource "aws_s3_bucket_website_configuration" "main" {
  count  = var.settings ? 1 : 0
  bucket = aws_s3_bucket.main.id
  index_document { suffix = "index.html" }
  error_document { key = "error-${var.days}.html" }
  routing_rule {
    condition { key_prefix_equals = "old/" }
    redirect { replace_key_prefix_with = "new/" }
  }
}

# What others read of a bucket that is there.
data "aws_s3_bucket" "main" {
  bucket = aws_s3_bucket.main.id
}

data "aws_s3_object" "note" {
  bucket = aws_s3_bucket.logs.id
  key    = aws_s3_object.note.key
}

output "seen" {
  value = "${data.aws_s3_bucket.main.region} ${data.aws_s3_object.note.body}"
}
