apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: speaker
  namespace: metallb-system
  labels:
    app: metallb
    component: speaker
spec:
  revisionHistoryLimit: 3
  # Time for the routes of a new speaker to reach the routers before the next node is updated.
  minReadySeconds: 2
  # One node at a time, so that the others can take over its addresses.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 1
  selector:
    matchLabels:
      app: metallb
      component: speaker
  template:
    metadata:
      labels:
        app: metallb
        component: speaker
      annotations:
        kubectl.kubernetes.io/default-container: speaker
    spec:
      serviceAccountName: speaker
      # The speaker uses this time to hand its addresses over and to close its BGP sessions.
      terminationGracePeriodSeconds: 5
      hostNetwork: true
      nodeSelector:
        kubernetes.io/os: linux
      priorityClassName: system-node-critical
      # Only the taints of control-plane nodes are tolerated: k3s and RKE2 use CriticalAddonsOnly for their servers. A node with
      # another NoExecute taint loses its speaker, and its addresses move to other nodes.
      tolerations:
        - key: node-role.kubernetes.io/control-plane
          operator: Exists
          effect: NoSchedule
        - key: node-role.kubernetes.io/master
          operator: Exists
          effect: NoSchedule
        - key: CriticalAddonsOnly
          operator: Exists
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: speaker
          image: ghcr.io/herald-lb/speaker
          imagePullPolicy: IfNotPresent
          # If the program exits, for example because a port is in use, the status of the pod has the cause.
          terminationMessagePolicy: FallbackToLogsOnError
          args:
            - --port=9120
            - --log-level=info
          env:
            - name: METALLB_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            - name: METALLB_POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: METALLB_NODE_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: spec.nodeName
            - name: METALLB_HOST
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.hostIP
            - name: METALLB_ML_BIND_ADDR
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.podIP
            # The speakers find each other by this pod label. The label "app" is left out, because kustomizations often replace it.
            - name: METALLB_ML_LABELS
              value: component=speaker
            - name: METALLB_ML_SECRET_KEY_PATH
              value: /etc/ml_secret_key
          ports:
            - name: metricshttps
              containerPort: 9120
            - name: memberlist-tcp
              containerPort: 7946
              protocol: TCP
            - name: memberlist-udp
              containerPort: 7946
              protocol: UDP
          # The pod uses the host network, so the health endpoints listen only on the loopback address.
          livenessProbe:
            httpGet:
              host: 127.0.0.1
              path: /healthz
              port: 17472
            periodSeconds: 10
            timeoutSeconds: 1
            failureThreshold: 3
          readinessProbe:
            httpGet:
              host: 127.0.0.1
              path: /readyz
              port: 17472
            periodSeconds: 10
            timeoutSeconds: 1
            failureThreshold: 2
          # This probe makes the pod ready soon, although the others are rare. It does not restart a program that waits for something.
          startupProbe:
            httpGet:
              host: 127.0.0.1
              path: /readyz
              port: 17472
            periodSeconds: 1
            timeoutSeconds: 1
            failureThreshold: 1000000
          # With a request, the pod is not the first to be evicted when the node runs out of memory. There is no CPU limit,
          # because throttling would delay a failover.
          resources:
            requests:
              cpu: 10m
              memory: 64Mi
          # NET_RAW is required for the ARP and NDP sockets. SYS_NICE gives BFD real-time priority: without it, a busy node
          # can lose its BFD sessions. BGPPeers with passive: true need NET_BIND_SERVICE as well. The speaker runs as root with
          # only these capabilities, because a container runtime does not give added capabilities to other users.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_RAW, SYS_NICE]
          volumeMounts:
            - name: memberlist
              mountPath: /etc/ml_secret_key
              readOnly: true
            - name: metallb-excludel2
              mountPath: /etc/metallb
              readOnly: true
            - name: memberlist-config
              mountPath: /etc/metallb/memberlist
              readOnly: true
            - name: filter-socket
              mountPath: /run/herald
        # The filter keeps clients away from the pods of a dead node, and passes the segments of unknown
        # connections to other nodes. It takes its orders from the speaker, so that the speaker does
        # not need NET_ADMIN.
        - name: filter
          image: ghcr.io/herald-lb/speaker
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          command: [/herald-filter]
          resources:
            requests:
              cpu: 10m
              memory: 16Mi
          # NET_ADMIN is for nftables and conntrack. NET_RAW is for the segments that wake silent clients, and for probes.
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, NET_RAW]
          volumeMounts:
            - name: filter-socket
              mountPath: /run/herald
            # Kubernetes mounts no token into a container that has something else at this path.
            - name: filter-socket
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
      volumes:
        # The controller creates this Secret when it first starts. The pod waits for it.
        - name: memberlist
          secret:
            secretName: memberlist
            defaultMode: 420
        - name: metallb-excludel2
          configMap:
            name: metallb-excludel2
            defaultMode: 420
        # Optional: your own gossip settings in the key config.json.
        - name: memberlist-config
          configMap:
            name: metallb-memberlist-config
            optional: true
            defaultMode: 420
        - name: filter-socket
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
