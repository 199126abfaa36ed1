// SPDX-License-Identifier: Apache-2.0

import com.amazonaws.services.dynamodbv2.streamsadapter.AmazonDynamoDBStreamsAdapterClient;
import com.amazonaws.services.dynamodbv2.streamsadapter.StreamsSchedulerFactory;
import com.amazonaws.services.dynamodbv2.streamsadapter.model.DynamoDBStreamsProcessRecordsInput;
import com.amazonaws.services.dynamodbv2.streamsadapter.polling.DynamoDBStreamsPollingConfig;
import com.amazonaws.services.dynamodbv2.streamsadapter.processor.DynamoDBStreamsShardRecordProcessor;
import java.util.UUID;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.cloudwatch.CloudWatchAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.kinesis.common.ConfigsBuilder;
import software.amazon.kinesis.common.InitialPositionInStream;
import software.amazon.kinesis.common.InitialPositionInStreamExtended;
import software.amazon.kinesis.exceptions.KinesisClientLibException;
import software.amazon.kinesis.lifecycle.events.InitializationInput;
import software.amazon.kinesis.lifecycle.events.LeaseLostInput;
import software.amazon.kinesis.lifecycle.events.ShardEndedInput;
import software.amazon.kinesis.lifecycle.events.ShutdownRequestedInput;
import software.amazon.kinesis.processor.RecordProcessorCheckpointer;

/** Prints each order of its Region's stream. It sets no endpoint, so run it with {@code --sandbox}. */
public class Shipper implements DynamoDBStreamsShardRecordProcessor {
  public static void main(String[] arguments) {
    var db = DynamoDbAsyncClient.create();
    var streams = new AmazonDynamoDBStreamsAdapterClient(
        DefaultCredentialsProvider.builder().build(), Region.of(System.getenv("AWS_REGION")));
    var tracker = StreamsSchedulerFactory.createSingleStreamTracker(
        db.describeTable(table -> table.tableName("orders")).join().table().latestStreamArn(),
        InitialPositionInStreamExtended.newInitialPosition(InitialPositionInStream.TRIM_HORIZON));
    var configs = new ConfigsBuilder(
        tracker, "shipper", streams, db, CloudWatchAsyncClient.create(), UUID.randomUUID().toString(), Shipper::new);

    var leases = configs.leaseManagementConfig();
    leases.workerUtilizationAwareAssignmentConfig().disableWorkerMetrics(true);
    leases.shardSyncIntervalMillis(1000).failoverTimeMillis(5000); // only for a quicker start
    var retrieval = configs.retrievalConfig().retrievalSpecificConfig(new DynamoDBStreamsPollingConfig(streams));
    StreamsSchedulerFactory.createScheduler(configs.checkpointConfig(), configs.coordinatorConfig(), leases,
        configs.lifecycleConfig(), configs.metricsConfig(), configs.processorConfig(), retrieval, streams).run();
  }

  @Override
  public void processRecords(DynamoDBStreamsProcessRecordsInput input) {
    for (var change : input.records()) {
      System.out.println("shipped " + change.getRecord().dynamodb().keys().get("id").s());
    }
    checkpoint(input.checkpointer());
  }

  @Override
  public void shardEnded(ShardEndedInput input) {
    checkpoint(input.checkpointer());
  }

  @Override
  public void initialize(InitializationInput input) {}

  @Override
  public void leaseLost(LeaseLostInput input) {}

  @Override
  public void shutdownRequested(ShutdownRequestedInput input) {}

  private static void checkpoint(RecordProcessorCheckpointer checkpointer) {
    try {
      checkpointer.checkpoint();
    } catch (KinesisClientLibException error) {
      throw new IllegalStateException(error);
    }
  }
}
