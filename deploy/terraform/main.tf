# All that a project of postern needs an administrator for on AWS: docs/deploy/aws.md#terraform-and-opentofu.
terraform {
  required_version = ">= 1.5"
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 6.0" }
  }
}

data "aws_caller_identity" "current" {}
data "aws_region" "current" {}

locals {
  account = data.aws_caller_identity.current.account_id
  region  = data.aws_region.current.region

  # The name of GitHub's environment, and `service` in serverless.yml. The stack of that file is named after its service and stage.
  id    = var.name == "" ? "postern" : "${var.name}-postern"
  stack = "${local.id}-dev"

  # The file is generated from the CloudFormation templates and serverless.yml, so both ways grant the same.
  policies = yamldecode(templatefile("${path.module}/policies.yaml.tftpl", {
    AccountId      = local.account
    Region         = local.region
    Bucket         = var.bucket
    Prefix         = var.prefix
    Repository     = var.repository
    Branch         = var.default_branch
    Environment    = local.id
    FunctionStack  = local.stack
    SigningKeyArn  = var.signing_key_arn
    ViolationDays  = var.violation_days
    OldVersionDays = var.old_version_days
  }))
}
