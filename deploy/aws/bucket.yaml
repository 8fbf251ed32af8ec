AWSTemplateFormatVersion: "2010-09-09"
Description: The bucket of a postern fleet. It stays when this stack is deleted.

Parameters:
  Bucket: {Type: String}
  Prefix:
    Type: String
    Default: ""
    AllowedPattern: ([^/]+/)*
    Description: The prefix of the store, with a slash at its end.
  KmsKeyArn:
    Type: String
    Default: ""
    Description: A KMS key for the objects. Without one, S3 encrypts them with its own.
  ViolationDays: {Type: Number, Default: 30, MinValue: 1}
  OldVersionDays: {Type: Number, Default: 90, MinValue: 1}

Conditions:
  HasKey: {"Fn::Not": [{"Fn::Equals": [{Ref: KmsKeyArn}, ""]}]}

Resources:
  Store:
    Type: AWS::S3::Bucket
    DeletionPolicy: RetainExceptOnCreate
    UpdateReplacePolicy: Retain
    Properties:
      BucketName: {Ref: Bucket}
      PublicAccessBlockConfiguration:
        BlockPublicAcls: true
        BlockPublicPolicy: true
        IgnorePublicAcls: true
        RestrictPublicBuckets: true
      VersioningConfiguration: {Status: Enabled}
      BucketEncryption:
        ServerSideEncryptionConfiguration:
        - Fn::If:
          - HasKey
          - BucketKeyEnabled: true
            ServerSideEncryptionByDefault: {SSEAlgorithm: "aws:kms", KMSMasterKeyID: {Ref: KmsKeyArn}}
          - ServerSideEncryptionByDefault: {SSEAlgorithm: AES256}
      LifecycleConfiguration:
        Rules:
        - Id: old-violations
          Status: Enabled
          Prefix: {"Fn::Sub": "${Prefix}violations/"}
          ExpirationInDays: {Ref: ViolationDays}
          NoncurrentVersionExpiration: {NoncurrentDays: 1}
        # A sender replaces its snapshot all day.
        - Id: old-snapshots
          Status: Enabled
          Prefix: {"Fn::Sub": "${Prefix}facts/"}
          NoncurrentVersionExpiration: {NoncurrentDays: 1}
        # Its report each minute.
        - Id: old-probes
          Status: Enabled
          Prefix: {"Fn::Sub": "${Prefix}probes/"}
          NoncurrentVersionExpiration: {NoncurrentDays: 1}
        # And its audit each hour.
        - Id: old-audits
          Status: Enabled
          Prefix: {"Fn::Sub": "${Prefix}audits/"}
          NoncurrentVersionExpiration: {NoncurrentDays: 1}
        - Id: old-versions
          Status: Enabled
          NoncurrentVersionExpiration: {NoncurrentDays: {Ref: OldVersionDays}}
  OnlyTls:
    Type: AWS::S3::BucketPolicy
    Properties:
      Bucket: {Ref: Store}
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
        - Effect: Deny
          Principal: "*"
          Action: s3:*
          Resource: [{"Fn::GetAtt": [Store, Arn]}, {"Fn::Sub": "${Store.Arn}/*"}]
          Condition: {Bool: {"aws:SecureTransport": "false"}}
