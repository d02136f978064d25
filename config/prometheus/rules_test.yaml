# Tests of rules.yaml, for: promtool test rules
# https://prometheus.io/docs/prometheus/latest/configuration/unit_testing_rules/
rule_files: [rules.yaml]
evaluation_interval: 15s
tests:
  - name: no alert while everything works
    interval: 15s
    input_series:
      - {series: 'metallb_k8s_client_config_stale_bool{pod="controller-a", instance="a"}', values: 0x20}
      - {series: 'metallb_k8s_client_config_loaded_bool{pod="controller-a", instance="a"}', values: 1x20}
      - {series: 'metallb_allocator_ipv4_addresses_total{pool="lan", pod="controller-a", instance="a"}', values: 100x20}
      - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="lan", pod="controller-a", instance="a"}', values: 75x20}
      - {series: 'metallb_allocator_ipv6_addresses_total{pool="lan", pod="controller-a", instance="a"}', values: 0x20}
      - {series: 'metallb_allocator_ipv6_addresses_in_use_total{pool="lan", pod="controller-a", instance="a"}', values: 0x20}
      - {series: 'metallb_bgp_session_up{peer="192.0.2.1:179", vrf="default", pod="speaker-a", instance="n"}', values: 1x20}
    alert_rule_test:
      - {eval_time: 5m, alertname: MetalLBStaleConfig}
      - {eval_time: 5m, alertname: MetalLBConfigNotLoaded}
      - {eval_time: 5m, alertname: MetalLBAddressPoolExhausted}
      - {eval_time: 5m, alertname: MetalLBAddressPoolUsage75Percent}
      - {eval_time: 5m, alertname: MetalLBBGPSessionDown}

  - name: an invalid object for more than a minute
    interval: 15s
    input_series:
      - {series: 'metallb_k8s_client_config_stale_bool{pod="speaker-a", instance="n"}', values: 0x8 1x12}
    alert_rule_test:
      - {eval_time: 2m30s, alertname: MetalLBStaleConfig}
      - eval_time: 4m
        alertname: MetalLBStaleConfig
        exp_alerts:
          - exp_labels: {severity: warning, pod: speaker-a, instance: n}
            exp_annotations:
              summary: Part of the configuration is invalid
              description: 'speaker-a reports an invalid object and uses its last valid version. Find the object with: kubectl get configurationstates.metallb.io -A'

  - name: a speaker that cannot load its configuration
    interval: 15s
    input_series:
      - {series: 'metallb_k8s_client_config_loaded_bool{pod="speaker-a", instance="n"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 45s, alertname: MetalLBConfigNotLoaded}
      - eval_time: 2m
        alertname: MetalLBConfigNotLoaded
        exp_alerts:
          - exp_labels: {severity: warning, pod: speaker-a, instance: n}
            exp_annotations:
              summary: The configuration is not loaded
              description: 'speaker-a has not loaded its configuration since it started. See its log.'

  - name: another load balancer that keeps changing Services, and one that did so once
    interval: 1m
    input_series:
      - {series: 'metallb_k8s_client_contested_objects{kind="Service", pod="controller-a", instance="a"}', values: 2x20}
      - {series: 'metallb_k8s_client_contested_objects{kind="Service", pod="controller-b", instance="b"}', values: 0x20}
      - {series: 'metallb_k8s_client_contested_objects{kind="IPAddressPool", pod="controller-a", instance="a"}', values: 1x5 0x15}
    alert_rule_test:
      - {eval_time: 5m, alertname: MetalLBContestedStatus}
      - eval_time: 15m
        alertname: MetalLBContestedStatus
        exp_alerts:
          - exp_labels: {severity: warning, kind: Service}
            exp_annotations:
              summary: Another program keeps changing what Herald writes
              description: 'Another program keeps changing 2 objects of kind Service. Find it with: kubectl get events -A --field-selector reason=statusContested'

  - name: another machine that uses an address for a while
    interval: 1m
    input_series:
      - {series: 'metallb_layer2_address_conflict{ip="192.0.2.1", mac="02:00:00:00:00:01", pod="speaker-a"}', values: 1x3 stale}
    alert_rule_test:
      - eval_time: 1m
        alertname: MetalLBAddressConflict
        exp_alerts:
          - exp_labels: {severity: critical, ip: 192.0.2.1, mac: "02:00:00:00:00:01"}
            exp_annotations:
              summary: Another machine uses the address of a Service
              description: 'The machine with the MAC address 02:00:00:00:00:01 uses 192.0.2.1. Find the Service with: kubectl herald why 192.0.2.1'
      - {eval_time: 6m, alertname: MetalLBAddressConflict}

  - name: a pool that fills up, with a standby controller that counts nothing
    interval: 15s
    input_series:
      - {series: 'metallb_allocator_ipv4_addresses_total{pool="lan", pod="controller-a", instance="a"}', values: 100x20}
      - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="lan", pod="controller-a", instance="a"}', values: 76x3 86x3 96x3 100x11}
      - {series: 'metallb_allocator_ipv4_addresses_total{pool="lan", pod="controller-b", instance="b"}', values: 100x20}
      - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="lan", pod="controller-b", instance="b"}', values: 0x20}
    alert_rule_test:
      - eval_time: 30s
        alertname: MetalLBAddressPoolUsage75Percent
        exp_alerts:
          - exp_labels: {severity: warning, pool: lan, family: IPv4}
            exp_annotations:
              summary: An address pool is more than 75 % full
              description: 76 % of the IPv4 addresses of pool lan are in use.
      - {eval_time: 30s, alertname: MetalLBAddressPoolUsage85Percent}
      - eval_time: 90s
        alertname: MetalLBAddressPoolUsage85Percent
        exp_alerts:
          - exp_labels: {severity: warning, pool: lan, family: IPv4}
            exp_annotations:
              summary: An address pool is more than 85 % full
              description: 86 % of the IPv4 addresses of pool lan are in use.
      - {eval_time: 90s, alertname: MetalLBAddressPoolUsage95Percent}
      - eval_time: 150s
        alertname: MetalLBAddressPoolUsage95Percent
        exp_alerts:
          - exp_labels: {severity: critical, pool: lan, family: IPv4}
            exp_annotations:
              summary: An address pool is more than 95 % full
              description: 96 % of the IPv4 addresses of pool lan are in use.
      - {eval_time: 150s, alertname: MetalLBAddressPoolExhausted}
      - eval_time: 5m
        alertname: MetalLBAddressPoolExhausted
        exp_alerts:
          - exp_labels: {severity: critical, pool: lan, family: IPv4}
            exp_annotations:
              summary: An address pool is exhausted
              description: All IPv4 addresses of pool lan are in use.

  - name: a pool without free IPv4 addresses and with a nearly empty IPv6 range
    interval: 15s
    input_series:
      - {series: 'metallb_allocator_ipv4_addresses_total{pool="lan"}', values: 4x20}
      - {series: 'metallb_allocator_ipv4_addresses_in_use_total{pool="lan"}', values: 4x20}
      - {series: 'metallb_allocator_ipv6_addresses_total{pool="lan"}', values: 18446744073709551616x20}
      - {series: 'metallb_allocator_ipv6_addresses_in_use_total{pool="lan"}', values: 4x20}
    alert_rule_test:
      - eval_time: 5m
        alertname: MetalLBAddressPoolExhausted
        exp_alerts:
          - exp_labels: {severity: critical, pool: lan, family: IPv4}
            exp_annotations:
              summary: An address pool is exhausted
              description: All IPv4 addresses of pool lan are in use.

  - name: a fault of a node that lasts, and a restart of the network plugin
    interval: 15s
    input_series:
      - {series: 'metallb_controller_faulty_nodes{reason="kubeProxyFailed", pod="controller-a", instance="a"}', values: 1x20}
      - {series: 'metallb_controller_faulty_nodes{reason="kubeProxyFailed", pod="controller-b", instance="b"}', values: 1x20}
      - {series: 'metallb_controller_faulty_nodes{reason="nodeNetworkUnavailable", pod="controller-a", instance="a"}', values: 0x9 1x3 0x8}
    alert_rule_test:
      - eval_time: 3m
        alertname: MetalLBNodeFaulty
        exp_alerts:
          - exp_labels: {severity: warning, reason: kubeProxyFailed}
            exp_annotations:
              summary: A node may not deliver the traffic of Services
              description: 'Nodes with the fault kubeProxyFailed: 1. See: kubectl herald status'

  - name: a session that stays down, and one that comes up within a minute
    interval: 15s
    input_series:
      - {series: 'metallb_bgp_session_up{peer="192.0.2.1:179", vrf="default", pod="speaker-a", instance="n"}', values: 0x20}
      - {series: 'metallb_bgp_session_up{peer="192.0.2.2:179", vrf="default", pod="speaker-a", instance="n"}', values: 0x2 1x18}
    alert_rule_test:
      - eval_time: 2m
        alertname: MetalLBBGPSessionDown
        exp_alerts:
          - exp_labels: {severity: critical, vrf: default, peer: '192.0.2.1:179', pod: speaker-a, instance: n}
            exp_annotations:
              summary: A BGP session is down
              description: 'speaker-a has no BGP session with 192.0.2.1:179. Find the reason with: kubectl get bgpsessionstates.metallb.io -A'

  - name: a port that a firewall closes on one node, and a member that comes back within a minute
    interval: 15s
    input_series:
      - {series: 'metallb_speaker_members_unreachable{member="node-b", port="7946", reason="UDP", pod="speaker-a", instance="n"}', values: 1x20}
      - {series: 'metallb_speaker_members_unreachable{member="node-b", port="7946", reason="UDP", pod="speaker-c", instance="m"}', values: 1x20}
      - {series: 'metallb_speaker_members_unreachable{member="node-c", port="7946", reason="TCP", pod="speaker-a", instance="n"}', values: 1x2 stale}
    alert_rule_test:
      - eval_time: 2m
        alertname: MetalLBSpeakersUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, member: node-b, port: '7946', reason: UDP}
            exp_annotations:
              summary: Speakers cannot reach each other
              description: 'Gossip with the speaker on node-b fails on port 7946 (UDP), as seen by 2 of the others. Several nodes may answer for the same address. See: kubectl get configurationstates.metallb.io -A'

  - name: addresses of the API server with one owner, two, none, and a conflict
    interval: 15s
    input_series:
      - {series: 'metallb_api_server_address_owner{ip="192.0.2.1", instance="n"}', values: 1x2 0x18}
      - {series: 'metallb_api_server_address_owner{ip="192.0.2.1", instance="m"}', values: 0x2 1x18}
      - {series: 'metallb_api_server_address_owner{ip="192.0.2.2", instance="n"}', values: 1x20}
      - {series: 'metallb_api_server_address_owner{ip="192.0.2.2", instance="m"}', values: 1x20}
      - {series: 'metallb_api_server_address_owner{ip="192.0.2.3", instance="n"}', values: 0x20}
      - {series: 'metallb_api_server_address_owner{ip="192.0.2.4", instance="n"}', values: 1x20}
      - {series: 'metallb_api_server_address_conflicts{ip="192.0.2.1", instance="n"}', values: 0x20}
      - {series: 'metallb_api_server_address_conflicts{ip="192.0.2.4", instance="n"}', values: 1x20}
    alert_rule_test:
      - eval_time: 2m
        alertname: MetalLBAPIServerAddressUnsafe
        exp_alerts:
          - exp_labels: {severity: critical, ip: 192.0.2.2}
            exp_annotations:
              summary: The address of the API server does not have exactly one owner
              description: '192.0.2.2 has no owner, or several machines answer for it. See: kubectl herald doctor'
          - exp_labels: {severity: critical, ip: 192.0.2.3}
            exp_annotations:
              summary: The address of the API server does not have exactly one owner
              description: '192.0.2.3 has no owner, or several machines answer for it. See: kubectl herald doctor'
          - exp_labels: {severity: critical, ip: 192.0.2.4}
            exp_annotations:
              summary: The address of the API server does not have exactly one owner
              description: '192.0.2.4 has no owner, or several machines answer for it. See: kubectl herald doctor'
