locals {
  # serverless.yml and the setup script find the roles by these names.
  roles = {
    function = { name = "lambdaRole", policies = ["function", "logs"] }
    read     = { name = "ReadRole", policies = ["reading"] }
    write    = { name = "WriteRole", policies = ["reading", "sync", "deploy"] }
  }
  attachments = merge([
    for role, settings in local.roles : { for policy in settings.policies : "${role}-${policy}" => { role = role, policy = policy } }
  ]...)
}

resource "aws_iam_openid_connect_provider" "github" {
  count          = var.create_oidc_provider ? 1 : 0
  url            = "https://token.actions.githubusercontent.com"
  client_id_list = ["sts.amazonaws.com"]
}

# Fails the plan if the account has no provider. Otherwise only the first run of the workflow would show that.
data "aws_iam_openid_connect_provider" "github" {
  count = var.create_oidc_provider ? 0 : 1
  url   = "https://token.actions.githubusercontent.com"
}

resource "aws_iam_role" "this" {
  for_each             = local.roles
  name                 = "${local.stack}-${local.region}-${each.value.name}"
  assume_role_policy   = jsonencode(local.policies.trust[each.key])
  permissions_boundary = var.permissions_boundary
  depends_on           = [aws_iam_openid_connect_provider.github]
}

resource "aws_iam_policy" "this" {
  for_each = toset(flatten(values(local.roles)[*].policies))
  name     = "${local.stack}-${local.region}-${each.key}"
  # The right to sign is no policy of its own, so that a plan works while the key's ARN is not known yet.
  policy = jsonencode(merge(local.policies.rights[each.key], {
    Statement = concat(
      local.policies.rights[each.key].Statement,
      [for statement in local.policies.signing : statement if each.key == "sync" && var.signing_key_arn != ""],
    )
  }))
}

resource "aws_iam_role_policy_attachment" "this" {
  for_each   = local.attachments
  role       = aws_iam_role.this[each.value.role].name
  policy_arn = aws_iam_policy.this[each.value.policy].arn
}
