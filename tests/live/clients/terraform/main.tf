# SPDX-License-Identifier: Apache-2.0
# A global table with a resource of each service around it. cycle.py applies it to a cluster.

terraform {
  required_providers {
    aws = { source = "tidemark.invalid/local/aws" } # cycle.py links the installed provider under this name
  }
}

variable "endpoint" { type = string }

provider "aws" {
  region                  = "us-east-1"
  access_key              = "any"
  secret_key              = "any"
  skip_metadata_api_check = true
  max_retries             = 2
  default_tags { tags = { team = "shop" } }
  endpoints {
    appautoscaling = var.endpoint
    cloudtrail     = var.endpoint
    cloudwatch     = var.endpoint
    dax            = var.endpoint
    dynamodb       = var.endpoint
    iam            = var.endpoint
    kinesis        = var.endpoint
    kms            = var.endpoint
    lambda         = var.endpoint
    sts            = var.endpoint
  }
}

data "aws_caller_identity" "me" {}

resource "aws_dynamodb_table" "orders" {
  name             = "orders"
  hash_key         = "pk"
  read_capacity    = 10
  write_capacity   = 10
  stream_enabled   = true
  stream_view_type = "NEW_AND_OLD_IMAGES"
  attribute {
    name = "pk"
    type = "S"
  }
  lifecycle { ignore_changes = [replica] } # as the provider asks for beside aws_dynamodb_table_replica
}

resource "aws_dynamodb_table_replica" "orders" {
  region           = "eu-west-1"
  global_table_arn = aws_dynamodb_table.orders.arn
  depends_on       = [aws_appautoscaling_policy.writes]
}

resource "aws_appautoscaling_target" "writes" {
  service_namespace  = "dynamodb"
  resource_id        = "table/${aws_dynamodb_table.orders.name}"
  scalable_dimension = "dynamodb:table:WriteCapacityUnits"
  min_capacity       = 10
  max_capacity       = 100
}

resource "aws_appautoscaling_policy" "writes" {
  name               = "writes"
  policy_type        = "TargetTrackingScaling"
  service_namespace  = "dynamodb"
  resource_id        = aws_appautoscaling_target.writes.resource_id
  scalable_dimension = aws_appautoscaling_target.writes.scalable_dimension
  target_tracking_scaling_policy_configuration {
    target_value = 70
    predefined_metric_specification { predefined_metric_type = "DynamoDBWriteCapacityUtilization" }
  }
}

resource "aws_cloudwatch_metric_alarm" "lag" {
  alarm_name          = "lag"
  namespace           = "AWS/DynamoDB"
  metric_name         = "ReplicationLatency"
  dimensions          = { TableName = aws_dynamodb_table.orders.name, ReceivingRegion = "eu-west-1" }
  statistic           = "Average"
  period              = 60
  evaluation_periods  = 3
  threshold           = 3000
  comparison_operator = "GreaterThanThreshold"
}

resource "aws_cloudwatch_metric_alarm" "errors" {
  alarm_name          = "errors"
  evaluation_periods  = 1
  threshold           = 1000
  comparison_operator = "GreaterThanThreshold"
  metric_query {
    id          = "filled"
    expression  = "FILL(errors, 0)"
    return_data = true
  }
  metric_query {
    id = "errors"
    metric {
      namespace   = "AWS/DynamoDB"
      metric_name = "UserErrors"
      stat        = "Sum"
      period      = 60
    }
  }
}

resource "aws_lambda_event_source_mapping" "ship" {
  event_source_arn               = aws_dynamodb_table.orders.stream_arn
  function_name                  = "ship"
  starting_position              = "TRIM_HORIZON"
  bisect_batch_on_function_error = true
  maximum_retry_attempts         = 2
  filter_criteria {
    filter { pattern = jsonencode({ eventName = ["INSERT"] }) }
  }
}

resource "aws_kms_key" "cards" {
  description             = "cards"
  deletion_window_in_days = 7
  enable_key_rotation     = true
}

resource "aws_kms_alias" "cards" {
  name          = "alias/cards"
  target_key_id = aws_kms_key.cards.key_id
}

resource "aws_dynamodb_table" "cards" {
  name         = "cards"
  hash_key     = "pk"
  billing_mode = "PAY_PER_REQUEST"
  attribute {
    name = "pk"
    type = "S"
  }
  server_side_encryption {
    enabled     = true
    kms_key_arn = aws_kms_key.cards.arn
  }
}

resource "aws_kinesis_stream" "changes" {
  name             = "changes"
  shard_count      = 2
  retention_period = 48
}

resource "aws_dynamodb_kinesis_streaming_destination" "changes" {
  table_name = aws_dynamodb_table.orders.name
  stream_arn = aws_kinesis_stream.changes.arn
}

resource "aws_dax_parameter_group" "cache" {
  name = "cache"
  parameters {
    name  = "query-ttl-millis"
    value = "1000"
  }
  parameters {
    name  = "record-ttl-millis"
    value = "60000"
  }
}

resource "aws_dax_subnet_group" "cache" {
  name       = "cache"
  subnet_ids = ["subnet-1"]
}

resource "aws_dax_cluster" "cache" {
  cluster_name         = "cache"
  iam_role_arn         = "arn:aws:iam::${data.aws_caller_identity.me.account_id}:role/dax"
  node_type            = "dax.t3.small"
  replication_factor   = 2
  parameter_group_name = aws_dax_parameter_group.cache.name
  subnet_group_name    = aws_dax_subnet_group.cache.name
}

resource "aws_cloudtrail" "audit" {
  name           = "audit"
  s3_bucket_name = "audit"
  event_selector {
    data_resource {
      type   = "AWS::DynamoDB::Table"
      values = [aws_dynamodb_table.orders.arn]
    }
  }
}
