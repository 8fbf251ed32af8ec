# AWS Lambda behind a function URL. Try it with `npm run dev -- --lambda`; deploy it by docs/deploy/aws.md#trial.
# The API server cannot sign requests, so the URL is open to all: a cluster is who knows the token in its path.
service: postern
frameworkVersion: "4"

# Only in a clone: builds the function, and stops a deployment that lacks the key or the bucket.
plugins: [./deploy/clone/serverless-plugin.cjs]

custom:
  bucket: ${env:POSTERN_BUCKET, 'postern-bundles'}
  # The bucket with POSTERN_PREFIX.
  root: ${self:custom.bucket}
  # "true" keeps what policies denied or warned of in the bucket, for `postern report`.
  violations: ${env:POSTERN_VIOLATIONS, 'true'}

provider:
  name: aws
  region: ${opt:region, env:AWS_REGION, env:AWS_DEFAULT_REGION, file(deploy/clone/region.cjs):missing}
  runtime: nodejs24.x
  architecture: arm64
  # Lambda gives CPU by memory. With less, a cold start takes much of a webhook's timeout.
  memorySize: 1024
  # The longest `timeoutSeconds` of a webhook. The function itself answers before the timeout of each call.
  timeout: 30
  logRetentionInDays: 14
  logs:
    lambda:
      logFormat: JSON
      # Lambda's own lines only for calls that fail. INFO adds them for each call, which costs about as much as the call.
      systemLogLevel: WARN
      # A higher level drops all lines of postern, and with them its metrics and alarms. Use POSTERN_LOG_LEVEL instead.
      applicationLogLevel: INFO
  versionFunctions: false
  environment:
    POSTERN_PUBLIC_KEYS: ${env:POSTERN_PUBLIC_KEYS, ''}
    POSTERN_BUCKET: ${self:custom.bucket}
    # Clusters whose policies a new instance reads when it starts, separated by commas: their first review waits less.
    POSTERN_CLUSTERS: ${env:POSTERN_CLUSTERS, ''}
    POSTERN_LOG_LEVEL: warn
    POSTERN_REFRESH_SECONDS: "15"
    POSTERN_VIOLATIONS: ${self:custom.violations}
    # For live facts and for Secrets as params: the secret in Secrets Manager that holds the unsealing key (docs/deploy/aws.md#the-unsealing-key).
    # POSTERN_UNSEALING_KEY_SECRET: postern/${self:custom.root}/unsealing-key
    # For attestors of images in a private registry: the name of a secret that holds Docker's config.json.
    # POSTERN_REGISTRY_AUTH_SECRET: postern/${self:custom.root}/registry-auth
    # For a registry with a private certificate authority: put its certificate into registry-ca.pem, beside this file.
    # NODE_EXTRA_CA_CERTS: /var/task/registry-ca.pem
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: "true"
  iam:
    role:
      statements:
        # Without ListBucket, S3 answers 403 instead of 404 for what is not there.
        - Effect: Allow
          Action: s3:GetObject
          Resource: arn:aws:s3:::${self:custom.root}/*
        - Effect: Allow
          Action: s3:ListBucket
          Resource: arn:aws:s3:::${self:custom.bucket}
        # What clusters send. The function checks each document, and cannot write policies or clusters.
        - Effect: Allow
          Action: s3:PutObject
          Resource:
            - arn:aws:s3:::${self:custom.root}/facts/*
            - arn:aws:s3:::${self:custom.root}/probes/*
            - arn:aws:s3:::${self:custom.root}/audits/*
            - arn:aws:s3:::${self:custom.root}/inventories/*
            - arn:aws:s3:::${self:custom.root}/violations/*
        # For a bucket that is encrypted with a KMS key: only through S3, and only for this bucket.
        - Effect: Allow
          Action: [kms:Decrypt, kms:GenerateDataKey]
          Resource: "*"
          Condition:
            StringLike:
              kms:ViaService: s3.*.amazonaws.com
              kms:EncryptionContext:aws:s3:arn:
                - arn:aws:s3:::${self:custom.bucket}
                - arn:aws:s3:::${self:custom.root}/*
        - Effect: Allow
          Action: secretsmanager:GetSecretValue
          Resource:
            - Fn::Sub: arn:aws:secretsmanager:${AWS::Region}:${AWS::AccountId}:secret:postern/${self:custom.root}/unsealing-key-??????
            - Fn::Sub: arn:aws:secretsmanager:${AWS::Region}:${AWS::AccountId}:secret:postern/${self:custom.root}/registry-auth-??????
        # For attestors of images in ECR, which needs no secret. Narrow the last `*` to your repositories.
        # - {Effect: Allow, Action: "ecr:GetAuthorizationToken", Resource: "*"}
        # - {Effect: Allow, Action: ["ecr:BatchGetImage", "ecr:GetDownloadUrlForLayer"], Resource: {"Fn::Sub": "arn:aws:ecr:*:${AWS::AccountId}:repository/*"}}

package:
  individually: true
  excludeDevDependencies: false
  patterns:
    - "!**"
    - dist/lambda/**
    - registry-ca.pem

functions:
  admission:
    handler: dist/lambda/index.handler
    url: true
    # The role of the Terraform module, in place of `provider.iam`: docs/deploy/aws.md#terraform-and-opentofu.
    # role: {"Fn::Sub": "arn:aws:iam::${AWS::AccountId}:role/${AWS::StackName}-${AWS::Region}-lambdaRole"}
    # Instances that other functions of the account cannot take away. It is also the most that this one gets.
    # reservedConcurrency: 100
    # For live facts from private API endpoints. The subnets need a route to S3 and to Secrets Manager.
    # vpc: {securityGroupIds: [sg-0123456789abcdef0], subnetIds: [subnet-0123456789abcdef0, subnet-0123456789abcdef1]}

resources:
  Resources:
    Alarms:
      Type: AWS::SNS::Topic
      Properties:
        DisplayName: postern
        # Who hears of an alarm. AWS sends a mail to confirm the address.
        # Subscription: [{Protocol: email, Endpoint: oncall@example.com}]
    ThrottlesAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties: &alarm
        AlarmDescription: Lambda refused reviews. Raise reservedConcurrency, or the quota of the account.
        Namespace: AWS/Lambda
        MetricName: Throttles
        Dimensions: [{Name: FunctionName, Value: {Ref: AdmissionLambdaFunction}}]
        Statistic: Sum
        Period: 300
        EvaluationPeriods: 1
        ComparisonOperator: GreaterThanThreshold
        Threshold: 0
        TreatMissingData: notBreaching
        AlarmActions: [{Ref: Alarms}]
    ErrorsAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties:
        <<: *alarm
        AlarmDescription: The function crashed or timed out.
        MetricName: Errors
    Url5xxCountAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties:
        <<: *alarm
        AlarmDescription: The function answered with an error, so failurePolicy decided.
        MetricName: Url5xxCount
    UndecidedAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties:
        <<: *alarm
        AlarmDescription: Reviews could not be decided. Run `postern doctor --all`.
        Namespace: postern
        MetricName: Undecided
    InternalErrorsAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties:
        <<: *alarm
        AlarmDescription: The function has an internal error, or cannot read its secret. Its log says why.
        Namespace: postern
        MetricName: Errors
    StoreFailuresAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties:
        <<: *alarm
        AlarmDescription: The function cannot read the bucket, and gets no updates. Its log says why.
        Namespace: postern
        MetricName: StoreFailures
        EvaluationPeriods: 2
    RefusedAlarm:
      Type: AWS::CloudWatch::Alarm
      Properties:
        <<: *alarm
        AlarmDescription: Calls for a cluster have a wrong token or source address. Run `postern doctor --all`.
        Namespace: postern
        MetricName: Refused
        EvaluationPeriods: 2
