# Only the leading controller counts addresses in use, hence the maximum over all pods. IPv4 and IPv6 are separate, because an
# IPv6 range practically never fills up. The tests are in rules_test.yaml.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: metallb
  namespace: metallb-system
spec:
  groups:
    - name: metallb.rules
      rules:
        - alert: MetalLBStaleConfig
          expr: metallb_k8s_client_config_stale_bool == 1
          for: 1m
          annotations:
            summary: Part of the configuration is invalid
            description: '{{ $labels.pod }} reports an invalid object and uses its last valid version. Find the object with: kubectl get configurationstates.metallb.io -A'
          labels:
            severity: warning
        - alert: MetalLBConfigNotLoaded
          expr: metallb_k8s_client_config_loaded_bool == 0
          for: 1m
          annotations:
            summary: The configuration is not loaded
            description: '{{ $labels.pod }} has not loaded its configuration since it started. See its log.'
          labels:
            severity: warning
        - alert: MetalLBContestedStatus
          expr: sum by (kind) (metallb_k8s_client_contested_objects) > 0
          for: 10m
          annotations:
            summary: Another program keeps changing what Herald writes
            description: 'Another program keeps changing {{ $value }} objects of kind {{ $labels.kind }}. Find it with: kubectl get events -A --field-selector reason=statusContested'
          labels:
            severity: warning
        - alert: MetalLBAddressConflict
          expr: max by (ip, mac) (metallb_layer2_address_conflict) == 1
          annotations:
            summary: Another machine uses the address of a Service
            description: 'The machine with the MAC address {{ $labels.mac }} uses {{ $labels.ip }}. Find the Service with: kubectl herald why {{ $labels.ip }}'
          labels:
            severity: critical
        - alert: MetalLBAddressPoolExhausted
          expr: |-
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
              * 100 >= 100,
              "family", "IPv4", "", ""
            )
            or
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
              * 100 >= 100,
              "family", "IPv6", "", ""
            )
          for: 1m
          annotations:
            summary: An address pool is exhausted
            description: 'All {{ $labels.family }} addresses of pool {{ $labels.pool }} are in use.'
          labels:
            severity: critical
        - alert: MetalLBAddressPoolUsage75Percent
          expr: |-
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
              * 100 > 75,
              "family", "IPv4", "", ""
            )
            or
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
              * 100 > 75,
              "family", "IPv6", "", ""
            )
          annotations:
            summary: An address pool is more than 75 % full
            description: '{{ $value | humanize }} % of the {{ $labels.family }} addresses of pool {{ $labels.pool }} are in use.'
          labels:
            severity: warning
        - alert: MetalLBAddressPoolUsage85Percent
          expr: |-
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
              * 100 > 85,
              "family", "IPv4", "", ""
            )
            or
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
              * 100 > 85,
              "family", "IPv6", "", ""
            )
          annotations:
            summary: An address pool is more than 85 % full
            description: '{{ $value | humanize }} % of the {{ $labels.family }} addresses of pool {{ $labels.pool }} are in use.'
          labels:
            severity: warning
        - alert: MetalLBAddressPoolUsage95Percent
          expr: |-
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv4_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv4_addresses_total > 0)
              * 100 > 95,
              "family", "IPv4", "", ""
            )
            or
            label_replace(
              max without (instance, pod) (metallb_allocator_ipv6_addresses_in_use_total)
              / max without (instance, pod) (metallb_allocator_ipv6_addresses_total > 0)
              * 100 > 95,
              "family", "IPv6", "", ""
            )
          annotations:
            summary: An address pool is more than 95 % full
            description: '{{ $value | humanize }} % of the {{ $labels.family }} addresses of pool {{ $labels.pool }} are in use.'
          labels:
            severity: critical
        - alert: MetalLBSpeakersUnreachable
          expr: sum by (member, port, reason) (metallb_speaker_members_unreachable) > 0
          for: 1m
          annotations:
            summary: Speakers cannot reach each other
            description: 'Gossip with the speaker on {{ $labels.member }} fails on port {{ $labels.port }} ({{ $labels.reason }}), as seen by {{ $value }} of the others. Several nodes may answer for the same address. See: kubectl get configurationstates.metallb.io -A'
          labels:
            severity: critical
        - alert: MetalLBNodeFaulty
          expr: max by (reason) (metallb_controller_faulty_nodes) > 0
          for: 2m
          annotations:
            summary: A node may not deliver the traffic of Services
            description: 'Nodes with the fault {{ $labels.reason }}: {{ $value }}. See: kubectl herald status'
          labels:
            severity: warning
        - alert: MetalLBBGPSessionDown
          expr: metallb_bgp_session_up == 0
          for: 1m
          annotations:
            summary: A BGP session is down
            description: '{{ $labels.pod }} has no BGP session with {{ $labels.peer }}. Find the reason with: kubectl get bgpsessionstates.metallb.io -A'
          labels:
            severity: critical
        - alert: MetalLBAPIServerAddressUnsafe
          expr: sum by (ip) (metallb_api_server_address_owner) != 1 or max by (ip) (metallb_api_server_address_conflicts) > 0
          for: 1m
          annotations:
            summary: The address of the API server does not have exactly one owner
            description: '{{ $labels.ip }} has no owner, or several machines answer for it. See: kubectl herald doctor'
          labels:
            severity: critical
