# What it teaches: DAX does not see replicated writes. A program sets a price through the DAX cluster of
# us-east-1, fails over to eu-west-1, changes the price there, and fails back. Both tables then have the
# new price, but the first cache returns the old one for five minutes. The program needs python3.
# What to look for: stale reads from a DAX cache, although nothing is lost and all Regions are equal.
name: stale-cache
about: After a failover and a failback, the first Region's DAX returns the old item
seed: 27
cluster: {mode: eventual, regions: [us-east-1, eu-west-1], dax: true, links: {default: {rtt: 80ms}}}
workload:
  kind: exec
  exec:
    - python3
    - -c
    - |
      import http.client, json, os, socket, time
      HOME, STANDBY = os.environ["TIDEMARK_REGIONS"].split(",")

      def call(region, service, target, **body):
          door = http.client.HTTPConnection(os.environ["TIDEMARK_ENDPOINT"].split("//")[1])
          door.request("POST", "/", json.dumps(body), {
              "X-Amz-Target": target, "X-Amz-Date": "20260101T000000Z", "Content-Type": "application/x-amz-json-1.0",
              "Authorization": f"AWS4-HMAC-SHA256 Credential=shop/20260101/{region}/{service}/aws4_request, "
                               "SignedHeaders=host, Signature=0"})
          return json.load(door.getresponse())

      def table(region, operation, **body):
          return call(region, "dynamodb", "DynamoDB_20120810." + operation, TableName="prices", **body)

      # Stands in for AWS's DAX client, so that nothing must be installed. None: the call has failed.
      def dax(region, method, values):
          node = call(region, "dax", "AmazonDAXV3.DescribeClusters")["Clusters"][0]["ClusterDiscoveryEndpoint"]
          with socket.create_connection((node["Address"], node["Port"])) as connection:
              connection.sendall(b"\x67J7yne5G\0\xf6\xa0\0\1" + bytes.fromhex(method) + values)
              answer = connection.recv(4096)
          return answer[1:] if answer[:1] == b"\x80" else None

      def put(region, price):
          item = dax(region, "3a495927bb", b"\x81\x65price") + bytes([price])
          return dax(region, "3a7d8e7e56", b"\x46prices\x43tea" + bytes([0x40 + len(item)]) + item + b"\xf6")

      def until(condition):
          while not condition():
              time.sleep(0.1)

      table(HOME, "CreateTable", BillingMode="PAY_PER_REQUEST", KeySchema=[{"AttributeName": "pk", "KeyType": "HASH"}],
            AttributeDefinitions=[{"AttributeName": "pk", "AttributeType": "S"}],
            StreamSpecification={"StreamEnabled": True, "StreamViewType": "NEW_AND_OLD_IMAGES"})
      table(HOME, "UpdateTable", ReplicaUpdates=[{"Create": {"RegionName": STANDBY}}])

      def stored(region):
          return table(region, "GetItem", Key={"pk": {"S": "tea"}}).get("Item", {}).get("price")

      until(lambda: put(HOME, 10))
      until(lambda: stored(STANDBY))
      until(lambda: not stored(HOME))             # the outage begins
      until(lambda: put(STANDBY, 12))
      until(lambda: stored(HOME) == {"N": "12"})  # it is over
      for _ in range(10):
          print("The table has 12, and DAX returns", dax(HOME, "1a0fb0cc6a", b"\x46prices\x43tea\xf6")[-1])
phases:
  - {name: at-home, for: 8s}
  - {name: away, for: 3s, faults: [{at: 0s, do: api.error, region: us-east-1}]}
  - {name: returned, do: heal-all, for: 7s, until: {converged: true, timeout: 30s}}
expect:
  stale_reads: ">=10"
  rpo_count: 0
  lost_updates: 0
  exit_code: 0
  converged: true
