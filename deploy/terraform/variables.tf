variable "bucket" {
  description = "The bucket of `store` in postern.yaml."
  type        = string
  validation {
    condition     = can(regex("^[a-z0-9][a-z0-9.-]+$", var.bucket))
    error_message = "Give only the name of the bucket, without s3:// and without a prefix."
  }
}

variable "prefix" {
  description = "The prefix of the store, with a slash at its end."
  type        = string
  default     = ""
  validation {
    condition     = can(regex("^([\\w.+=@-]+/)*$", var.prefix))
    error_message = "A prefix ends with a slash, like fleet/, and has no wildcard."
  }
}

variable "repository" {
  description = "owner/name on GitHub. With owner@id/name@id, a later repository of the same name is not trusted."
  type        = string
  validation {
    condition     = can(regex("^[\\w.@-]+/[\\w.@-]+$", var.repository))
    error_message = "Give the repository as owner/name."
  }
}

variable "default_branch" {
  description = "The default branch of the repository. Its scheduled jobs may read the bucket."
  type        = string
  validation {
    condition     = can(regex("^[^*?\"\\\\\\s]+$", var.default_branch))
    error_message = "Give the name of one branch, like main."
  }
}

variable "name" {
  description = "`name` in postern.yaml, if the project has one."
  type        = string
  default     = ""
  validation {
    condition     = can(regex("^([a-z][a-z0-9]{0,11})?$", var.name))
    error_message = "A name has at most 12 lower-case letters and digits, with a letter first."
  }
}

variable "create_oidc_provider" {
  description = "Also make GitHub's OIDC provider. An account has only one, which all its workflows share."
  type        = bool
  default     = false
}

variable "permissions_boundary" {
  description = "The ARN of a permissions boundary for all three roles."
  type        = string
  default     = null
}

variable "kms_key_arn" {
  description = "A KMS key for the objects. Without one, S3 encrypts them with its own."
  type        = string
  default     = null
}

variable "signing_key_arn" {
  description = "The ARN of a signing key in KMS, if the project has one. Only the role that writes may use it."
  type        = string
  default     = ""
  nullable    = false
  validation {
    condition     = can(regex("^(arn:[\\w-]+:kms:[\\w-]+:\\d{12}:key/[\\w-]+)?$", var.signing_key_arn))
    error_message = "Give the ARN of the key itself. IAM does not accept that of an alias."
  }
}

variable "violation_days" {
  description = "How long the bucket keeps violations."
  type        = number
  default     = 30
}

variable "old_version_days" {
  description = "How long the bucket keeps the replaced versions of channels and clusters."
  type        = number
  default     = 90
}
