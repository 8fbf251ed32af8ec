AWSTemplateFormatVersion: "2010-09-09"
Description: What the facts sender of one cluster may do in the bucket of a postern fleet. It writes only its own snapshot, the result of its probe, and its audit.

Parameters:
  Bucket: {Type: String}
  Prefix:
    Type: String
    Default: ""
    AllowedPattern: ([^/]+/)*
    Description: The prefix of the store, with a slash at its end.
  Cluster:
    Type: String
    AllowedPattern: "[a-z0-9.-]+"
    Description: Its name in postern.yaml.

Resources:
  Sender:
    Type: AWS::IAM::ManagedPolicy
    Properties:
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
        - Effect: Allow
          Action: ["s3:GetObject", "s3:PutObject"]
          Resource:
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}facts/${Cluster}.json.gz
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}probes/${Cluster}.json.gz
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}audits/${Cluster}.json.gz
          # The image of 0.3.0 tests conditional writes on this object before it stores an audit. Nothing reads it.
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}bundles/conditional-writes
        - Effect: Allow
          Action: s3:GetObject
          Resource:
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}clusters/${Cluster}.json
          # The policies that it audits by.
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}channels/*
          - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}bundles/*
        # Without this, S3 answers 403 instead of 404 for what is not there.
        - Effect: Allow
          Action: s3:ListBucket
          Resource: {"Fn::Sub": "arn:aws:s3:::${Bucket}"}
        # For a bucket that is encrypted with a KMS key.
        - Effect: Allow
          Action: ["kms:Decrypt", "kms:GenerateDataKey"]
          Resource: "*"
          Condition:
            StringLike:
              kms:ViaService: s3.*.amazonaws.com
              kms:EncryptionContext:aws:s3:arn:
              - Fn::Sub: arn:aws:s3:::${Bucket}
              - Fn::Sub: arn:aws:s3:::${Bucket}/${Prefix}*

Outputs:
  PolicyArn:
    Value: {Ref: Sender}
