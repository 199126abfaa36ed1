apiVersion: chaos-mesh.org/v1alpha1
kind: PodChaos
metadata: {name: a}
spec: {action: pod-stop, mode: one, selector: {namespaces: [us-east-1]}}
---
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata: {name: b}
spec: {action: corrupt, mode: all, selector: {namespaces: [us-east-1]}, corrupt: {corrupt: "40", correlation: "101"}}
---
apiVersion: chaos-mesh.org/v1alpha1
kind: NetworkChaos
metadata: {name: c}
spec:
  action: delay
  mode: one
  selector: {namespaces: [us-east-1, eu-west-1]}
  direction: out
  delay: {latency: 10ms, correlation: "25"}
---
apiVersion: chaos-mesh.org/v1alpha1
kind: TimeChaos
metadata: {name: d}
spec:
  mode: one
  selector: {namespaces: [somewhere]}
  clockIds: [CLOCK_MONOTONIC, CLOCK_REALTIME]
  timeOffset: 10 minutes
---
apiVersion: chaos-mesh.org/v1alpha1
kind: IOChaos
metadata: {name: e}
spec:
  action: mistake
  mode: one
  selector: {namespaces: [us-east-1]}
  mistake: {filling: zero, maxOccurrences: 1, maxLength: 10}
---
apiVersion: chaos-mesh.org/v1alpha1
kind: IOChaos
metadata: {name: f}
spec:
  action: fault
  mode: one
  selector: {namespaces: [us-east-1]}
  methods: [read, write]
  errno: 13
---
apiVersion: v1
kind: PodChaos
spec: {}
