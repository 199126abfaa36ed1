# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: tidemark
description: DynamoDB global tables with real Regions and real failures, as one pod for a team
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.25.0-0"
