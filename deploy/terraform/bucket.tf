# Without `force_destroy`, a bucket that has objects cannot be destroyed.
resource "aws_s3_bucket" "store" {
  bucket = var.bucket
}

resource "aws_s3_bucket_public_access_block" "store" {
  bucket                  = aws_s3_bucket.store.id
  block_public_acls       = true
  block_public_policy     = true
  ignore_public_acls      = true
  restrict_public_buckets = true
}

resource "aws_s3_bucket_versioning" "store" {
  bucket = aws_s3_bucket.store.id
  versioning_configuration {
    status = "Enabled"
  }
}

resource "aws_s3_bucket_server_side_encryption_configuration" "store" {
  bucket = aws_s3_bucket.store.id
  rule {
    bucket_key_enabled = var.kms_key_arn != null
    apply_server_side_encryption_by_default {
      sse_algorithm     = var.kms_key_arn == null ? "AES256" : "aws:kms"
      kms_master_key_id = var.kms_key_arn
    }
  }
}

resource "aws_s3_bucket_lifecycle_configuration" "store" {
  # Rules for old versions need versioning first.
  bucket = aws_s3_bucket_versioning.store.bucket
  dynamic "rule" {
    for_each = local.policies.lifecycle
    content {
      id     = rule.value.Id
      status = rule.value.Status
      filter {
        prefix = try(rule.value.Prefix, "")
      }
      dynamic "expiration" {
        for_each = try([rule.value.ExpirationInDays], [])
        content {
          days = expiration.value
        }
      }
      noncurrent_version_expiration {
        noncurrent_days = rule.value.NoncurrentVersionExpiration.NoncurrentDays
      }
    }
  }
}

resource "aws_s3_bucket_policy" "only_tls" {
  bucket = aws_s3_bucket_public_access_block.store.bucket
  policy = jsonencode(local.policies.only_tls)
}
