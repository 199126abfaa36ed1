// SPDX-License-Identifier: Apache-2.0
// The types of triggers, and of the events that Lambda handlers get. index.d.ts exports them.

export interface TriggerOptions {
  /** The Region whose stream is read. The default is the first one. */
  region?: string;
  /** The default is `TRIM_HORIZON`, the stream's beginning. */
  startingPosition?: 'TRIM_HORIZON' | 'LATEST';
  /** The most records in one event, up to 10,000. The default is 100. */
  batchSize?: number;
  /** Discards a batch that still fails after so many retries. By default no record is discarded. */
  maximumRetryAttempts?: number;
  /** Whether `batchItemFailures` in the handler's result counts. The default is true. */
  reportBatchItemFailures?: boolean;
  /** The function's timeout. The default is 60,000. */
  timeoutMs?: number;
}

export interface Trigger {
  /**
   * Calls the handler with the records that the stream has now and that were not delivered before.
   * Without `maximumRetryAttempts` it rejects when a record has failed three times, and the next call tries it again.
   */
  deliver(): Promise<Delivery>;
}

export interface Delivery {
  /** The records that the handler has processed. */
  records: StreamRecord[];
  /** The records that were given up after `maximumRetryAttempts`. */
  discarded: StreamRecord[];
  /** The calls of the handler, with retries. */
  invocations: number;
}

export type StreamHandler = (event: StreamEvent, context: LambdaContext, callback: LambdaCallback) => unknown;
export type LambdaCallback = (error?: unknown, result?: unknown) => void;

export interface StreamEvent {
  Records: StreamRecord[];
}

export interface StreamRecord {
  eventID: string;
  eventName: 'INSERT' | 'MODIFY' | 'REMOVE';
  eventVersion: string;
  eventSource: 'aws:dynamodb';
  eventSourceARN: string;
  awsRegion: string;
  /** Only for deletions by TTL. */
  userIdentity?: { type: string; principalId: string };
  dynamodb: {
    ApproximateCreationDateTime: number;
    Keys: Item;
    NewImage?: Item;
    OldImage?: Item;
    SequenceNumber: string;
    SizeBytes: number;
    StreamViewType: 'KEYS_ONLY' | 'NEW_IMAGE' | 'OLD_IMAGE' | 'NEW_AND_OLD_IMAGES';
  };
}

export type Item = Record<string, AttributeValue>;

/** Has exactly one member of `AttributeTypes`, as newer versions of `@types/aws-lambda` require. */
export type AttributeValue = {
  [Type in keyof AttributeTypes]: Pick<AttributeTypes, Type> & { [_ in Exclude<keyof AttributeTypes, Type>]?: never };
}[keyof AttributeTypes];

/** Binary values are base64. */
export interface AttributeTypes {
  S: string;
  N: string;
  B: string;
  BOOL: boolean;
  NULL: boolean;
  SS: string[];
  NS: string[];
  BS: string[];
  L: AttributeValue[];
  M: Item;
}

export interface LambdaContext {
  functionName: string;
  functionVersion: string;
  invokedFunctionArn: string;
  memoryLimitInMB: string;
  awsRequestId: string;
  logGroupName: string;
  logStreamName: string;
  identity?: undefined;
  clientContext?: undefined;
  tenantId?: undefined;
  /** Only under `tidemark-lambda`: the value of `_X_AMZN_TRACE_ID`. */
  xRayTraceId?: string;
  callbackWaitsForEmptyEventLoop: boolean;
  getRemainingTimeInMillis(): number;
  done: LambdaCallback;
  succeed(result?: unknown): void;
  fail(error: unknown): void;
}
