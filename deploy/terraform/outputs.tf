output "function_role_name" {
  description = "Attach further policies to this role, for a VPC or for ECR."
  value       = aws_iam_role.this["function"].name
}

output "read_role_arn" {
  description = "The role of the jobs that plan and check."
  value       = aws_iam_role.this["read"].arn
}

output "write_role_arn" {
  description = "The role of the jobs that deploy and sync."
  value       = aws_iam_role.this["write"].arn
}

output "deploy_policy_arn" {
  description = "The rights to deploy the function, for the person who runs the setup script."
  value       = aws_iam_policy.this["deploy"].arn
}
