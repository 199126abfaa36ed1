<!-- SPDX-License-Identifier: Apache-2.0 -->
<!-- The SDK with which PutOrders.java is tested. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId>
  <artifactId>put-orders</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <properties>
    <sdk.version>2.61.10</sdk.version>
  </properties>
  <dependencies>
    <dependency>
      <groupId>software.amazon.awssdk</groupId>
      <artifactId>dynamodb</artifactId>
      <version>${sdk.version}</version>
    </dependency>
  </dependencies>
</project>
